//! PostgreSQL's geometric types, those of PostGIS, and the vectors of pgvector.

use headwater_change_events::values::{
    from_hex, geometry_schema, named, point_schema, vector_schema,
};
use headwater_connect_data::{Schema, SchemaBuilder, SchemaType, Struct, Value};

/// The geometry type codes of the well-known binary (WKB) format.
const WKB_POINT: u32 = 1;
const WKB_LINE_STRING: u32 = 2;
const WKB_POLYGON: u32 = 3;
/// The bit in a PostGIS binary geometry's type code that means that a spatial reference id (SRID)
/// follows.
const WKB_HAS_SRID: u32 = 0x2000_0000;

#[derive(Clone, Copy, Debug)]
pub enum Shape {
    Point,
    Line,
    Circle,
    Segment,
    Box,
    Path,
    Polygon,
    Geometry,
    Geography,
    Vector,
    HalfVector,
    SparseVector,
}

impl Shape {
    pub fn of(name: &str) -> Option<Self> {
        Some(match name {
            "point" => Self::Point,
            "line" => Self::Line,
            "circle" => Self::Circle,
            "lseg" => Self::Segment,
            "box" => Self::Box,
            "path" => Self::Path,
            "polygon" => Self::Polygon,
            "geometry" => Self::Geometry,
            "geography" => Self::Geography,
            "vector" => Self::Vector,
            "halfvec" => Self::HalfVector,
            "sparsevec" => Self::SparseVector,
            _ => return None,
        })
    }

    pub fn schema(self) -> SchemaBuilder {
        let structure =
            |name: &str, doc: &str| named(SchemaType::Struct, &format!("data.{name}")).doc(doc);
        let double = || Schema::required(SchemaType::Float64);
        let srid = Schema::optional(SchemaType::Int32);

        match self {
            Self::Point => point_schema(),
            Self::Line => ["a", "b", "c"]
                .into_iter()
                .fold(structure("geometry.Line", "Geometry (LINE)").optional(), |line, name| {
                    line.field(name, double())
                }),
            Self::Circle => structure("geometry.Circle", "Geometry (CIRCLE)")
                .optional()
                .field("center", Self::Point.schema().build())
                .field("radius", double()),
            Self::Geography => structure("geometry.Geography", "Geography")
                .field("wkb", Schema::required(SchemaType::Bytes))
                .field("srid", srid),
            Self::Segment | Self::Box | Self::Path | Self::Polygon | Self::Geometry => {
                geometry_schema()
            }
            Self::Vector => vector_schema(SchemaType::Float64, "DoubleVector"),
            Self::HalfVector => vector_schema(SchemaType::Float32, "FloatVector"),
            Self::SparseVector => structure("SparseDoubleVector", "Sparse double vector")
                .field("dimensions", Schema::required(SchemaType::Int16))
                .field(
                    "vector",
                    SchemaBuilder::map(Schema::required(SchemaType::Int16), double()).build(),
                ),
        }
    }

    pub fn zero_text(self) -> &'static str {
        match self {
            Self::Point => "(0,0)",
            Self::Line => "{0,1,0}",
            Self::Circle => "<(0,0),0>",
            Self::Segment | Self::Path => "[(0,0),(1,0)]",
            Self::Box => "(0,0),(1,1)",
            Self::Polygon => "((0,0),(1,0),(0,1))",
            // The zero value of a PostGIS type is an empty geometry collection, in hexadecimal WKB.
            Self::Geometry | Self::Geography => "010700000000000000",
            Self::Vector | Self::HalfVector => "[]",
            Self::SparseVector => "{}/0",
        }
    }

    pub fn parse(self, text: &str, schema: &Schema) -> Option<Value> {
        let structure = |mut values: Vec<Value>| {
            values.resize(schema.fields().len(), Value::Null);
            Some(Struct::from_values(schema.clone(), values).into())
        };

        if let Self::Geometry | Self::Geography = self {
            let wkb = from_hex(text)?;
            let srid = srid(&wkb);
            return structure(vec![wkb.into(), srid.into()]);
        }

        let parts = text
            .split(['(', ')', '[', ']', '{', '}', '<', '>', ',', ':', '/'])
            .filter(|part| !part.is_empty());
        let numbers: Vec<f64> = parts.map(|part| part.parse().ok()).collect::<Option<_>>()?;

        let outline = |wkb_type, points: &[f64], extensions: &[(&str, &str)]| {
            let extensions =
                extensions.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect();
            structure(vec![wkb(wkb_type, points).into(), Value::Null, Value::Map(extensions)])
        };
        let short = |number: f64| i16::try_from(number as i64).ok().map(Value::Int16);

        match (self, numbers.as_slice()) {
            (Self::Point, &[x, y]) => Some(point(schema, x, y)),
            (Self::Line, &[a, b, c]) => structure(vec![a.into(), b.into(), c.into()]),
            (Self::Circle, &[x, y, radius]) => {
                structure(vec![point(&schema.fields()[0].schema, x, y), radius.into()])
            }
            (Self::Segment, points) => outline(WKB_LINE_STRING, points, &[("type", "lseg")]),
            (Self::Box, &[x1, y1, x2, y2]) => {
                outline(WKB_POLYGON, &[x1, y1, x1, y2, x2, y2, x2, y1, x1, y1], &[("type", "box")])
            }
            (Self::Path, points) => {
                let closed = if text.starts_with('[') { "false" } else { "true" };
                outline(WKB_LINE_STRING, points, &[("type", "path"), ("closed", closed)])
            }
            (Self::Polygon, points @ &[x, y, ..]) => {
                let closing: &[f64] = if points.ends_with(&[x, y]) { &[] } else { &[x, y] };
                outline(WKB_POLYGON, &[points, closing].concat(), &[("type", "polygon")])
            }
            (Self::Vector, items) => {
                Some(Value::Array(items.iter().map(|item| (*item).into()).collect()))
            }
            (Self::HalfVector, items) => {
                Some(Value::Array(items.iter().map(|item| (*item as f32).into()).collect()))
            }
            (Self::SparseVector, [entries @ .., dimensions]) => {
                let entries = entries
                    .as_chunks()
                    .0
                    .iter()
                    .map(|[index, item]| Some((short(*index)?, (*item).into())));
                structure(vec![short(*dimensions)?, Value::Map(entries.collect::<Option<_>>()?)])
            }
            _ => None,
        }
    }
}

fn point(schema: &Schema, x: f64, y: f64) -> Value {
    Struct::from_values(
        schema.clone(),
        vec![x.into(), y.into(), wkb(WKB_POINT, &[x, y]).into(), Value::Null],
    )
    .into()
}

/// Encodes a geometry as little-endian WKB. A polygon has one ring.
fn wkb(wkb_type: u32, coordinates: &[f64]) -> Vec<u8> {
    let points = coordinates.len() as u32 / 2;
    let header: &[u32] = match wkb_type {
        WKB_POINT => &[wkb_type],
        WKB_LINE_STRING => &[wkb_type, points],
        _ => &[wkb_type, 1, points],
    };
    let mut bytes = vec![1];
    bytes.extend(header.iter().flat_map(|number| number.to_le_bytes()));
    bytes.extend(coordinates.iter().flat_map(|number| number.to_le_bytes()));
    bytes
}

fn srid(wkb: &[u8]) -> Option<i32> {
    let (order, rest) = wkb.split_first()?;
    let number = if *order == 0 { u32::from_be_bytes } else { u32::from_le_bytes };
    let [wkb_type, srid, ..] = rest.as_chunks().0 else { return None };
    (number(*wkb_type) & WKB_HAS_SRID != 0).then(|| number(*srid).cast_signed())
}
