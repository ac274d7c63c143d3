//! Gives the expressions of a view or a SELECT the meaning that they have in a PostgreSQL session
//! with a time zone, and chooses that zone.
//!
//! The binder resolves everything for UTC. The calls that depend on the zone are replaced here.

use std::collections::BTreeSet;

use super::binder::Binder;
use super::relation::Relation;
use super::types::{self, call, constant_text, text, unsupported};
use crate::catalog::Catalog;
use crate::collection::Collection;
use crate::error::{Error, Result};
use crate::expr::postgres::session_zone::TIME_ZONE;
use crate::expr::postgres::{Function, LOCAL_TIMESTAMP, TIMESTAMPTZ, session_zone, zoned};
use crate::expr::{Expr, Op};
use crate::plan::Plan;
use crate::planner::Planner;
use crate::types::Type;

/// The name of a time zone in any of PostgreSQL's spellings; `None` for UTC.
pub(super) fn checked(spelling: &str, setting: &str) -> Result<Option<String>> {
    let name = session_zone::name_of(spelling).ok_or_else(|| {
        Error::new(format!("{setting} must be UTC, an offset, or a name such as 'Europe/Berlin'."))
    })?;
    Ok(Some(name).filter(|name| !session_zone::is_utc(name)))
}

#[derive(Clone, Copy)]
struct Zone<'a> {
    name: &'a str,
    /// Whether a declared TIMESTAMP counts as a TIMESTAMPTZ, as in a view. In a SELECT it has the
    /// time of UTC, as in the queries of streams.
    covers_declared: bool,
}

/// Whether a constant means the same in every zone. A parameter has a mark, and can change.
fn is_fixed_instant(value: &Expr) -> bool {
    value.args.is_empty() && constant_text(value).is_some_and(zoned::is_instant)
}

fn in_zone(expr: &Expr, zone: Zone<'_>) -> Result<Expr> {
    let has_instant = |ty: &Type| {
        ty.contains(&|it| *it == TIMESTAMPTZ || zone.covers_declared && *it == Type::Timestamp)
    };
    let args = expr.args.iter().map(|arg| in_zone(arg, zone)).collect::<Result<Vec<_>>>()?;
    let Op::Postgres(function) = expr.op else {
        return Ok(Expr::new(expr.op.clone(), expr.ty.clone(), args));
    };

    let zoned = |function: Function, ty: Type, args: &[Expr]| {
        call(function, ty, [&[text(&session_zone::argument(zone.name))], args].concat())
    };
    let local = |time: &Expr| zoned(Function::InZone, LOCAL_TIMESTAMP, std::slice::from_ref(time));
    let instant = |time: Expr| zoned(Function::InZone, TIMESTAMPTZ, &[time]);
    let ty = expr.ty.clone();
    let is_instant = |arg: &Expr| arg.ty == TIMESTAMPTZ;

    Ok(match (function, &args[..]) {
        (Function::Cast, [time]) if is_instant(time) && ty == Type::String => {
            zoned(Function::TextInZone, ty, &args)
        }
        (Function::Cast, [time]) if is_instant(time) && ty == Type::Timestamp => {
            call(function, ty, args)
        }
        (Function::Cast, [time]) if is_instant(time) => types::cast(local(time), &ty)?,
        (Function::Cast, [value]) if ty == TIMESTAMPTZ => match value.ty {
            Type::Date | LOCAL_TIMESTAMP => instant(types::cast(value.clone(), &LOCAL_TIMESTAMP)?),
            Type::Timestamp => call(function, ty, args),
            _ if is_fixed_instant(value) => call(function, ty, args),
            _ => zoned(Function::ParseInZone, ty, &args),
        },
        (Function::AddInterval, [time, _]) if is_instant(time) => {
            zoned(Function::AddIntervalInZone, ty, &args)
        }
        (Function::DateTrunc, [_, time]) if is_instant(time) => {
            zoned(Function::DateTruncInZone, ty, &args)
        }
        (Function::ToJsonb, [time]) if *time.ty.item_or_self() == TIMESTAMPTZ => {
            zoned(Function::JsonbInZone, ty, &args)
        }
        (Function::GenerateSeries, [time, ..]) if is_instant(time) => {
            zoned(Function::SeriesInZone, ty, &args)
        }
        (Function::Extract, [field, _]) if constant_text(field) == Some("epoch") => {
            call(function, ty, args)
        }
        (Function::Extract | Function::ToChar | Function::Age, _)
            if args.iter().any(is_instant) =>
        {
            let args =
                args.iter().map(|arg| if is_instant(arg) { local(arg) } else { arg.clone() });
            call(function, ty, args.collect())
        }
        (Function::RangeOfText, [name, written])
            if constant_text(name) == Some("TSTZRANGE") && written.ty == Type::String =>
        {
            let written = zoned(Function::BoundsInZone, Type::String, &args[1..]);
            call(function, ty, vec![name.clone(), written])
        }
        (Function::Cast, [texts])
            if ty == Type::array(TIMESTAMPTZ) && *texts.ty.item_or_self() == Type::String =>
        {
            let texts = types::cast(texts.clone(), &Type::array(Type::String))?;
            zoned(Function::ArrayInZone, ty, &[texts])
        }
        (Function::ToTimestamp, _) => instant(call(function, LOCAL_TIMESTAMP, args)),
        (
            Function::Cast
            | Function::ToJsonb
            | Function::AddInterval
            | Function::DateTrunc
            | Function::GenerateSeries,
            _,
        )
        | (Function::Extract | Function::ToChar | Function::Age, _)
            if has_instant(&ty) || args.iter().any(|arg| has_instant(&arg.ty)) =>
        {
            return Err(unsupported(format_args!("{expr} in another time zone than UTC")));
        }
        _ => call(function, ty, args),
    })
}

pub(super) fn in_named_zone(expr: &Expr, name: &str) -> Result<Expr> {
    in_zone(expr, Zone { name, covers_declared: false })
}

fn move_to_zone(relation: &mut Relation, exprs: Vec<&mut Expr>, zone: Zone<'_>) -> Result<()> {
    for expr in exprs.into_iter().chain(relation.exprs_mut()) {
        *expr = in_zone(expr, zone)?;
    }
    relation.inputs_mut().into_iter().try_for_each(|input| move_to_zone(input, Vec::new(), zone))
}

fn depends_on_zone(expr: &Expr, covers_declared: bool) -> bool {
    in_zone(expr, Zone { name: "UTC", covers_declared }).ok().as_ref() != Some(expr)
}

/// Whether an expression has another result if its declared timestamps are instants.
fn depends_on_declared(expr: &Expr) -> bool {
    let [with, without] =
        [true, false].map(|covers_declared| in_zone(expr, Zone { name: "UTC", covers_declared }));
    with.is_err() && without.is_ok()
}

pub(super) fn any_expr(relation: &Relation, exprs: &[Expr], test: &dyn Fn(&Expr) -> bool) -> bool {
    let own = relation.exprs().into_iter().map(|(_, expr)| expr);
    exprs.iter().chain(own).any(test)
        || relation.inputs().into_iter().any(|input| any_expr(input, &[], test))
}

/// The zones of the databases that these tables come from, with one name for UTC.
fn database_zones<'a>(tables: impl Iterator<Item = &'a Collection>) -> BTreeSet<&'a str> {
    let zones = tables.filter_map(|table| table.capture.as_ref()?.rules.time_zone.as_deref());
    let zones = BTreeSet::from_iter(zones);
    zones.into_iter().map(|zone| if session_zone::is_utc(zone) { "UTC" } else { zone }).collect()
}

/// Whether the databases have several zones, or one that its source could not find out.
fn is_ambiguous(zones: &BTreeSet<&str>) -> bool {
    zones.len() > 1
        || zones.iter().any(|zone| *zone != "UTC" && session_zone::name_of(zone).is_none())
}

fn ambiguous(zones: &BTreeSet<&str>, remedy: &str) -> Error {
    let problem = match zones.len() {
        1 => "that of the sources' database has no name with known rules",
        _ => "the databases of the sources have different ones",
    };
    let zones = Vec::from_iter(zones.iter().copied()).join(", ");
    Error::new(format!("The result depends on the time zone, and {problem}: {zones}. {remedy}"))
}

impl Catalog {
    /// The time zone of a session that names none: the one that all sources share, or else UTC.
    pub fn default_time_zone(&self) -> &str {
        let zones = database_zones(self.collections());
        zones.first().filter(|_| !is_ambiguous(&zones)).unwrap_or(&"UTC")
    }

    /// The zones of the databases that `inputs` come from, directly or through views.
    fn zones_behind<'a>(&'a self, mut inputs: Vec<&'a Collection>) -> BTreeSet<&'a str> {
        let (mut seen, mut tables) = (BTreeSet::new(), Vec::new());
        while let Some(input) = inputs.pop() {
            if seen.insert(&input.name) {
                let view = self.materializer(&input.name).filter(|_| input.is_view);
                inputs.extend(view.into_iter().flat_map(|query| query.plan.sources()));
                tables.push(input);
            }
        }
        database_zones(tables.into_iter())
    }

    /// The zone of the database of a view that computes dates in UTC instead.
    pub(crate) fn ignored_time_zone<'a>(&'a self, plan: &'a Plan) -> Option<&'a str> {
        let mut zones = self.zones_behind(plan.sources()).into_iter();
        zones.find(|zone| *zone != "UTC").filter(|_| kept_zone(plan) == Some(None))
    }
}

/// The zone that a replacement of a view keeps, with `None` for UTC. A view whose results do not
/// depend on one has none to keep.
pub(super) fn kept_zone(earlier: &Plan) -> Option<Option<String>> {
    let view = earlier.pipeline.view()?;
    let mut exprs = view.operators.iter().flat_map(|operator| operator.exprs());
    let has_zone = view.time_zone.is_some() || exprs.any(|expr| depends_on_zone(expr, true));
    has_zone.then(|| view.time_zone.clone())
}

impl Planner<'_> {
    /// The zone of a SELECT; `None` for UTC.
    pub(super) fn session_zone(&self) -> Result<Option<String>> {
        match self.properties.get(TIME_ZONE) {
            Some(named) => checked(named, TIME_ZONE),
            None => match self.catalog.default_time_zone() {
                "UTC" => Ok(None),
                zone => checked(zone, "The time zone of the sources' databases"),
            },
        }
    }

    /// The zone of a statement whose result depends on one, unless the session must choose it.
    pub(in crate::planner) fn zone_of_statement(&self) -> Result<String> {
        let zones = database_zones(self.catalog.collections());
        if !self.properties.contains_key(TIME_ZONE) && is_ambiguous(&zones) {
            let remedy = format!("Use SET TIME ZONE, or over HTTP the property '{TIME_ZONE}'.");
            return Err(ambiguous(&zones, &remedy));
        }
        Ok(self.session_zone()?.unwrap_or_else(|| "UTC".to_owned()))
    }
}

impl Binder<'_> {
    fn needs_zone(&self, relation: &Relation, exprs: &[Expr], covers_declared: bool) -> bool {
        self.reads_time_zone
            || any_expr(relation, exprs, &|expr| depends_on_zone(expr, covers_declared))
    }

    /// The zone of a view that names none: that of its inputs' database, if that is not UTC and the
    /// results depend on it. The view is refused if its query would have other results as a SELECT.
    pub fn zone_of_inputs(&self, relation: &Relation, exprs: &[Expr]) -> Result<Option<String>> {
        let inputs = self.inputs.iter().map(|input| &input.source);
        let zones = self.planner.catalog.zones_behind(inputs.collect());
        let zone = zones.first().copied().unwrap_or("UTC");
        if let Some(named) = self.planner.properties.get(TIME_ZONE)
            && let own = checked(named, TIME_ZONE)?.unwrap_or_else(|| "UTC".to_owned())
            && !is_ambiguous(&zones)
            && own != checked(zone, TIME_ZONE)?.as_deref().unwrap_or("UTC")
            && self.needs_zone(relation, exprs, false)
        {
            return Err(Error::new(format!(
                "The result depends on the time zone. This session has {own}, but a view of these \
                 inputs has {zone}. Add WITH (TIME_ZONE = '{own}') or WITH (TIME_ZONE = '{zone}')."
            )));
        }

        if zone == "UTC" && zones.len() <= 1 || !self.needs_zone(relation, exprs, true) {
            Ok(None)
        } else if is_ambiguous(&zones) {
            Err(ambiguous(&zones, "Add WITH (TIME_ZONE = '…')."))
        } else if any_expr(relation, exprs, &depends_on_declared) {
            Err(Error::new(format!(
                "The result depends on whether a declared TIMESTAMP, like the database, has the time \
                 zone {zone}. Add WITH (TIME_ZONE = '{zone}') if so, and otherwise WITH (TIME_ZONE = \
                 'UTC')."
            )))
        } else {
            checked(zone, "The time zone of the database")
        }
    }

    /// Applies the zone of the view or the session.
    pub fn apply_time_zone(&self, relation: &mut Relation, exprs: &mut [Expr]) -> Result<()> {
        if let Some(name) = &self.time_zone {
            let zone = Zone { name, covers_declared: !self.is_history() };
            return move_to_zone(relation, exprs.iter_mut().collect(), zone);
        }

        let zone = self.is_history().then(|| self.planner.zone_of_statement());
        match zone {
            Some(Err(ambiguity)) if self.needs_zone(relation, exprs, false) => Err(ambiguity),
            _ => Ok(()),
        }
    }
}
