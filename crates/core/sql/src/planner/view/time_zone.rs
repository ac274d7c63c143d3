//! Gives a view's expressions the meaning that they have in a PostgreSQL session with a time zone.
//!
//! The binder resolves everything for UTC. The calls that depend on the zone are replaced here.

use super::binder::Binder;
use super::calls::at_time_zone;
use super::relation::Relation;
use super::types::{self, call, constant_text, text, unsupported};
use crate::error::{Error, Result};
use crate::expr::postgres::{Function, LOCAL_TIMESTAMP, TIMESTAMPTZ};
use crate::expr::{Expr, Op};
use crate::types::Type;

pub(super) fn is_utc(zone: &str) -> bool {
    let name = zone.to_uppercase();
    ["UTC", "GMT", "UCT", "UNIVERSAL", "ZULU"].contains(&name.trim_start_matches("ETC/"))
}

/// Checks the value of TIME_ZONE. The result is `None` for UTC.
pub(super) fn checked(zone: &str) -> Result<Option<String>> {
    if is_utc(zone) {
        return Ok(None);
    }

    let sample = types::cast(text("epoch"), &TIMESTAMPTZ)?;
    if !zone.contains('/') || at_time_zone(text(zone), sample).is_err() {
        return Err(Error::new("TIME_ZONE must be UTC, or a name such as 'Europe/Berlin'."));
    }
    Ok(Some(zone.to_owned()))
}

/// Whether a value is a TIMESTAMPTZ or may be one, or has such elements.
fn has_instant(ty: &Type) -> bool {
    ty.contains(&|it| matches!(*it, TIMESTAMPTZ | Type::Timestamp))
}

fn in_zone(expr: &Expr, zone: &str) -> Result<Expr> {
    let args = expr.args.iter().map(|arg| in_zone(arg, zone)).collect::<Result<Vec<_>>>()?;
    let Op::Postgres(function) = expr.op else {
        return Ok(Expr::new(expr.op.clone(), expr.ty.clone(), args));
    };

    let zoned = |function: Function, ty: Type, args: &[Expr]| {
        call(function, ty, [&[text(zone)], args].concat())
    };
    let local = |time: &Expr| zoned(Function::InZone, LOCAL_TIMESTAMP, std::slice::from_ref(time));
    let instant = |time: Expr| zoned(Function::InZone, TIMESTAMPTZ, &[time]);
    let ty = expr.ty.clone();
    let is_instant = |arg: &Expr| arg.ty == TIMESTAMPTZ;

    Ok(match (function, &args[..]) {
        (Function::Cast, [time]) if is_instant(time) && ty == Type::String => {
            zoned(Function::TextInZone, ty, &args)
        }
        (Function::Cast, [time]) if is_instant(time) => types::cast(local(time), &ty)?,
        (Function::Cast, [value]) if ty == TIMESTAMPTZ => match value.ty {
            Type::Date | LOCAL_TIMESTAMP => instant(types::cast(value.clone(), &LOCAL_TIMESTAMP)?),
            Type::Timestamp => call(function, ty, args),
            _ => zoned(Function::ParseInZone, ty, &args),
        },
        (Function::AddInterval, [time, _]) if is_instant(time) => {
            zoned(Function::AddIntervalInZone, ty, &args)
        }
        (Function::DateTrunc, [_, time]) if is_instant(time) => {
            zoned(Function::DateTruncInZone, ty, &args)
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
            return Err(unsupported("a cast from text to TSTZRANGE in a view with a TIME_ZONE"));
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
            return Err(unsupported(format_args!("{expr} in a view with a TIME_ZONE")));
        }
        _ => call(function, ty, args),
    })
}

fn move_to_zone(relation: &mut Relation, exprs: Vec<&mut Expr>, zone: &str) -> Result<()> {
    for expr in exprs.into_iter().chain(relation.exprs_mut()) {
        *expr = in_zone(expr, zone)?;
    }
    relation.inputs_mut().into_iter().try_for_each(|input| move_to_zone(input, Vec::new(), zone))
}

fn depends_on_zone(relation: &Relation, exprs: &[Expr]) -> bool {
    let own = relation.exprs().into_iter().map(|(_, expr)| expr);
    exprs.iter().chain(own).any(|expr| in_zone(expr, "UTC").ok().as_ref() != Some(expr))
        || relation.inputs().into_iter().any(|input| depends_on_zone(input, &[]))
}

impl Binder<'_> {
    /// Applies the view's time zone. If the statement names none, it warns where a source's
    /// database would compute another result.
    pub fn apply_time_zone(
        &self,
        relation: &mut Relation,
        exprs: &mut [Expr],
        is_named: bool,
    ) -> Result<()> {
        if let Some(zone) = &self.time_zone {
            return move_to_zone(relation, exprs.iter_mut().collect(), zone);
        }

        let mut captures = self.inputs.iter().filter_map(|input| input.source.capture.as_ref());
        let other = captures.find_map(|capture| {
            Some((&capture.source, capture.rules.time_zone.as_ref().filter(|it| !is_utc(it))?))
        });
        if let Some((source, zone)) = other
            .filter(|_| !is_named && (self.reads_time_zone || depends_on_zone(relation, exprs)))
        {
            self.planner.host.warn(format!(
                "The view computes dates and times in UTC, but the database of the source {source} \
                 has the time zone {zone}. For its results, add WITH (TIME_ZONE = '{zone}')."
            ));
        }
        Ok(())
    }
}
