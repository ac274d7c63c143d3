//! Debezium's geometry structs in the notations of MySQL, PostGIS and PostgreSQL's own geometric
//! types.

use headwater_change_events::values::to_hex;
use headwater_connect_data::Value;
use headwater_database::{Cell, Dialect};

/// PostGIS's flag in the type of a well-known binary (WKB) value: a spatial reference id follows.
const HAS_SRID: u32 = 0x2000_0000;

pub(super) fn is_geometric(type_name: &str) -> bool {
    matches!(
        type_name,
        "geometry"
            | "geography"
            | "point"
            | "line"
            | "lseg"
            | "box"
            | "path"
            | "polygon"
            | "circle"
            | "linestring"
            | "multipoint"
            | "multilinestring"
            | "multipolygon"
            | "geometrycollection"
            | "geomcollection"
    )
}

/// Converts a geometry to a column value; `None` if it is not a shape of the column's type.
pub(super) fn cell(value: &Value, type_name: &str, dialect: Dialect) -> Option<Cell> {
    let srid = value.get("srid").and_then(Value::as_i64).unwrap_or(0);
    if dialect == Dialect::MySql {
        return Some(Cell::Bytes(
            [&u32::try_from(srid).ok()?.to_le_bytes()[..], &Wkb::of(value)?.standard()].concat(),
        ));
    }

    let number =
        |name| if let Value::Float64(number) = value.get(name)? { Some(*number) } else { None };
    Some(Cell::Text(match type_name {
        "geometry" | "geography" => format!("SRID={srid};{}", to_hex(&Wkb::of(value)?.standard())),
        "line" => format!("{{{},{},{}}}", number("a")?, number("b")?, number("c")?),
        "circle" => {
            format!("<{},{}>", Wkb::of(value.get("center")?)?.points()?.first()?, number("radius")?)
        }
        _ => {
            let is_closed =
                value.get("extensions").and_then(|it| it.get("closed")?.as_str()) == Some("true");
            match (type_name, &Wkb::of(value)?.points()?[..]) {
                ("point", [point]) => point.clone(),
                ("box", [corner, _, opposite, _, _]) => format!("{corner},{opposite}"),
                ("lseg" | "path", points) if !is_closed => format!("[{}]", points.join(",")),
                // A polygon's ring ends with a repetition of its first point, which is dropped.
                ("polygon", points @ [_] | [points @ .., _]) | ("path", points) => {
                    format!("({})", points.join(","))
                }
                _ => return None,
            }
        }
    }))
}

struct Wkb<'a> {
    is_little_endian: bool,
    shape: u32,
    body: &'a [u8],
}

impl<'a> Wkb<'a> {
    fn of(value: &'a Value) -> Option<Self> {
        let Value::Bytes(bytes) = value.get("wkb")? else { return None };
        let (order, body) = bytes.split_first()?;
        let mut wkb = Self { is_little_endian: *order == 1, shape: 0, body };
        let shape = wkb.integer()?;
        if shape & HAS_SRID != 0 {
            wkb.integer()?;
        }
        Some(Self { shape: shape & !HAS_SRID, ..wkb })
    }

    /// Consumes the next `N`-byte number of the WKB value, and returns its bytes in big-endian
    /// order.
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let mut bytes: [u8; N] = self.body.split_off(..N)?.try_into().ok()?;
        if self.is_little_endian {
            bytes.reverse();
        }
        Some(bytes)
    }

    fn integer(&mut self) -> Option<u32> {
        self.take().map(u32::from_be_bytes)
    }

    /// The geometry as standard WKB, without a spatial reference id.
    fn standard(&self) -> Vec<u8> {
        let shape =
            if self.is_little_endian { self.shape.to_le_bytes() } else { self.shape.to_be_bytes() };
        [&[self.is_little_endian.into()][..], &shape, self.body].concat()
    }

    /// Reads the coordinates of a point, a line string or a single-ring polygon, and formats each
    /// pair as `(x,y)`.
    fn points(mut self) -> Option<Vec<String>> {
        let count = match self.shape {
            1 => 1,
            2 => self.integer()?,
            3 => self.integer().filter(|rings| *rings == 1).and_then(|_| self.integer())?,
            _ => return None,
        };
        let mut coordinate = || self.take().map(f64::from_be_bytes);
        (0..count).map(|_| Some(format!("({},{})", coordinate()?, coordinate()?))).collect()
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn a_line_string_is_read_in_both_byte_orders_and_refused_if_it_is_truncated() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let order = random.below(2) as u8;
            let mut numbers =
                Vec::from([2 | HAS_SRID, 4326, 2].map(|number| number.to_be_bytes().to_vec()));
            numbers
                .extend([1.5, -2.0, 0.0, seed as f64].map(|number| number.to_be_bytes().to_vec()));
            numbers.iter_mut().filter(|_| order == 1).for_each(|bytes| bytes.reverse());
            let bytes = [vec![order], numbers.concat()].concat();
            let path = |bytes: &[u8]| {
                cell(&Value::Map(vec![("wkb".into(), bytes.into())]), "path", Dialect::Postgres)
            };
            assert_eq!(path(&bytes), Some(Cell::Text(format!("[(1.5,-2),(0,{})]", seed as f64))));
            assert_eq!(path(&bytes[..random.below(bytes.len())]), None, "seed {seed}");
        }
    }
}
