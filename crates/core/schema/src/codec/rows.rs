//! From a row of text cells, such as a line of CSV, to a record. The cells become a JSON value,
//! each according to the type of its field, and that value is encoded like any other.

use super::cell::{DecimalSeparator, convert};
use super::{Model, RecordCodec};
use crate::error::Quoted;
use crate::record::fields::{FieldInfo, Fields, Types};
use crate::record::{RecordError, Walked, above_limit, check_length, stop};
use crate::value::Value;

/// The most columns, and the most parts of a column's name.
const MAX_COLUMNS: usize = 4096;
const MAX_NAME_PARTS: usize = 32;

/// Encodes rows that have the same columns. See [`RecordCodec::rows`].
#[derive(Clone, Debug)]
pub struct RowEncoder {
    codec: RecordCodec,
    columns: usize,
    targets: Vec<Target>,
    separator: DecimalSeparator,
}

/// One cell of a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RowCell<'a> {
    /// A cell without content, in a file that does not tell null from an empty string.
    #[default]
    Empty,
    Null,
    Text(&'a str),
}

impl<'a> RowCell<'a> {
    fn text(self) -> &'a str {
        if let Self::Text(text) = self { text } else { "" }
    }
}

#[derive(Clone, Debug)]
struct Target {
    name: String,
    field: FieldInfo,
    /// The column that supplies the field; `None` if its value is built from the `nested` fields.
    column: Option<usize>,
    nested: Vec<Target>,
}

impl RecordCodec {
    fn root_fields(&self) -> (&dyn Fields, usize) {
        match &self.model {
            Model::Avro(schema) => (&**schema, schema.root()),
            Model::Json(validator) => (&**validator, validator.root()),
            Model::Protobuf(messages, id) => (&**messages, *id),
        }
    }

    /// The names of the top-level fields or properties.
    pub fn field_names(&self) -> Vec<&str> {
        let (fields, root) = self.root_fields();
        fields.names(root)
    }

    /// Encodes a single cell as a whole record, such as a key, and appends it; after an error `out`
    /// is unchanged. The cell is parsed as in a row.
    pub fn encode_cell(
        &self,
        cell: &str,
        separator: DecimalSeparator,
        out: &mut Vec<u8>,
    ) -> Result<(), RecordError> {
        let of_types =
            |types: Types| FieldInfo { types, is_required: true, owner: None, time: None };
        let field = match &self.model {
            Model::Avro(schema) => schema.field_info(schema.root()),
            Model::Json(validator) => {
                let any =
                    Types::BOOLEAN | Types::NUMBER | Types::STRING | Types::ARRAY | Types::OBJECT;
                of_types(validator.declared_types(vec![validator.root()]).unwrap_or(any))
            }
            Model::Protobuf(..) => of_types(Types::OBJECT),
        };
        convert(cell, field, separator)
            .and_then(|value| self.encode(&value, cell.len(), out).map(drop))
            .map_err(|stop| stop.finish(self.kind()))
    }

    /// Creates an encoder for CSV rows by matching column names to schema fields. `address.city`
    /// names a nested field. If there is no exact match, the comparison ignores case, spaces, `_`
    /// and `-`. Columns without a name must be empty.
    ///
    /// An empty CSV cell becomes null if the field is nullable, an empty string for a required
    /// string field, and otherwise an absent field. A cell for an array, map or record field must
    /// contain JSON.
    pub fn rows(&self, columns: &[impl AsRef<str>]) -> Result<RowEncoder, RecordError> {
        let (fields, root) = self.root_fields();
        if columns.len() > MAX_COLUMNS {
            return Err(above_limit(format_args!("it has more than {MAX_COLUMNS} columns"))
                .finish(self.kind()));
        }

        let mut targets = Vec::new();
        for (column, name) in columns.iter().enumerate() {
            let name = name.as_ref().trim_start_matches('\u{feff}').trim();
            if name.split('.').count() > MAX_NAME_PARTS {
                let problem = format!("the name of a column has more than {MAX_NAME_PARTS} parts");
                return Err(above_limit(problem).finish(self.kind()));
            } else if !name.is_empty() {
                add_column(fields, root, name, column, &mut targets)
                    .map_err(|stop| stop.finish(self.kind()))?;
            }
        }

        // Require at least one column name to match a schema field. Otherwise a JSON Schema that
        // allows additional properties would accept a data row as the header row.
        let declared = fields.names(root);
        if !declared.is_empty()
            && !targets.iter().any(|target| declared.contains(&target.name.as_str()))
        {
            let problem = format!(
                "no column matches a field, so the header row may be missing; the schema has {}",
                list(&declared)
            );
            return Err(stop(problem).finish(self.kind()));
        }

        Ok(RowEncoder {
            codec: self.clone(),
            columns: columns.len(),
            targets,
            separator: DecimalSeparator::default(),
        })
    }
}

fn list(names: &[&str]) -> String {
    let mut shown: Vec<_> = names.iter().take(20).map(|name| Quoted(name).to_string()).collect();
    shown.extend((names.len() > 20).then(|| "...".to_owned()));
    if shown.is_empty() { "no fields".to_owned() } else { shown.join(", ") }
}

fn find_name<'a>(names: &[&'a str], written: &str) -> Option<&'a str> {
    let letters = |name: &'_ str| name.to_lowercase().replace([' ', '_', '-'], "");
    let wanted = letters(written);
    let mut similar = names.iter().filter(|name| letters(name) == wanted);
    let exact = names.iter().find(|name| **name == written);
    exact.or_else(|| similar.next().filter(|_| similar.next().is_none())).copied()
}

fn add_column(
    fields: &dyn Fields,
    owner: usize,
    path: &str,
    column: usize,
    targets: &mut Vec<Target>,
) -> Walked {
    let names = fields.names(owner);
    let nested = path
        .split_once('.')
        .and_then(|(first, rest)| Some((find_name(&names, first)?, Some(rest))));
    let (name, rest) =
        find_name(&names, path).map(|name| (name, None)).or(nested).unwrap_or((path, None));
    let field = fields.field(owner, name).ok_or_else(|| {
        stop(format_args!("the column matches no field; the schema has {}", list(&names)))
            .in_field(path)
    })?;

    let position = targets.iter().position(|target| target.name == name).unwrap_or_else(|| {
        targets.push(Target { name: name.to_owned(), field, column: None, nested: Vec::new() });
        targets.len() - 1
    });
    let target = &mut targets[position];

    let result = match (rest, field.owner) {
        _ if target.column.is_some() || rest.is_none() && !target.nested.is_empty() => {
            Err(stop("two columns are for this field"))
        }
        (Some(rest), Some(owner)) => add_column(fields, owner, rest, column, &mut target.nested),
        (Some(rest), None) => Err(stop(format_args!("it has no nested field {}", Quoted(rest)))),
        (None, _) => {
            target.column = Some(column);
            Ok(())
        }
    };
    result.map_err(|stop| stop.in_field(name))
}

impl RowEncoder {
    /// Sets how points and commas in numbers are read.
    pub fn set_decimal_separator(&mut self, separator: DecimalSeparator) {
        self.separator = separator;
    }

    /// Encodes one row of text cells as a record and appends it to `out`, which is unchanged on
    /// error. Missing trailing cells are treated as empty.
    pub fn encode(&self, cells: &[impl AsRef<str>], out: &mut Vec<u8>) -> Result<(), RecordError> {
        let cells = cells.iter().map(|cell| match cell.as_ref() {
            "" => RowCell::Empty,
            text => RowCell::Text(text),
        });
        self.encode_cells(cells.collect(), out)
    }

    /// Like [`Self::encode`], for a file that tells null from an empty string.
    pub fn encode_cells(
        &self,
        mut cells: Vec<RowCell<'_>>,
        out: &mut Vec<u8>,
    ) -> Result<(), RecordError> {
        cells.resize(cells.len().max(self.columns), RowCell::Empty);
        self.encode_row(&mut cells, out).map_err(|stop| stop.finish(self.codec.kind()))
    }

    /// Whether the field of a column accepts any text, so that a word such as `NULL` is kept.
    pub fn is_text_column(&self, column: usize) -> bool {
        self.targets.iter().any(|target| target.has_column(column, Types::STRING))
    }

    /// Whether the field of a column holds binary data, of which each character is one byte.
    #[doc(hidden)]
    pub fn is_binary_column(&self, column: usize) -> bool {
        self.targets.iter().any(|target| target.has_column(column, Types::BYTES))
    }

    /// Whether the field of a column holds binary data, of which the text is Base64.
    #[doc(hidden)]
    pub fn is_base64_column(&self, column: usize) -> bool {
        self.targets.iter().any(|target| target.has_column(column, Types::BASE64))
    }

    fn encode_row(&self, cells: &mut [RowCell<'_>], out: &mut Vec<u8>) -> Walked {
        let text_bytes = cells.iter().map(|cell| cell.text().len() + 8).sum();
        check_length(text_bytes)?;

        let value = take_object(&self.targets, cells, self.separator)?;
        if let Some(column) = cells.iter().position(|cell| !cell.text().trim().is_empty()) {
            let number = column + 1;
            let cell = Quoted(cells[column].text());
            return Err(stop(format_args!("column {number} has no name, but has the text {cell}")));
        }
        self.codec.encode(&value, text_bytes, out).map(drop)
    }
}

/// Builds a JSON object from a row, and clears the cells that it uses.
fn take_object(
    targets: &[Target],
    cells: &mut [RowCell<'_>],
    separator: DecimalSeparator,
) -> Walked<Value> {
    let mut members = Vec::new();
    for target in targets {
        let value =
            target.take_value(cells, separator).map_err(|stop| stop.in_field(&target.name))?;
        members.extend(value.map(|value| (target.name.as_str(), value)));
    }
    Ok(Value::Object(members.into_iter().collect()))
}

impl Target {
    fn has_column(&self, column: usize, types: Types) -> bool {
        self.column == Some(column) && self.field.types.intersects(types)
            || self.nested.iter().any(|target| target.has_column(column, types))
    }

    /// The cell as this field reads it. Databases write `NULL` or `\N`, which has no other meaning
    /// unless the field accepts text or symbols.
    fn read<'a>(&self, cell: RowCell<'a>) -> RowCell<'a> {
        let types = self.field.types;
        let is_typed = types.intersects(
            Types::BOOLEAN | Types::NUMBER | Types::ARRAY | Types::OBJECT | Types::BASE64,
        );
        match cell {
            _ if types.intersects(Types::STRING) => cell,
            RowCell::Text("") if types.intersects(Types::BASE64) => cell,
            RowCell::Text(text) if text.trim().is_empty() => RowCell::Empty,
            RowCell::Text("NULL" | "\\N") if is_typed => RowCell::Null,
            _ => cell,
        }
    }

    fn has_content(&self, cells: &[RowCell<'_>]) -> bool {
        match self.column {
            Some(column) => matches!(self.read(cells[column]), RowCell::Text(_)),
            None => self.nested.iter().any(|target| target.has_content(cells)),
        }
    }

    fn clear(&self, cells: &mut [RowCell<'_>]) {
        if let Some(column) = self.column {
            cells[column] = RowCell::Empty;
        }
        self.nested.iter().for_each(|target| target.clear(cells));
    }

    /// Builds a field's value from a row; `None` omits the field.
    fn take_value(
        &self,
        cells: &mut [RowCell<'_>],
        separator: DecimalSeparator,
    ) -> Walked<Option<Value>> {
        let FieldInfo { types, is_required, .. } = self.field;
        if !self.has_content(cells) {
            // An explicit null does not get the field's default. The encoder may refuse it.
            let is_null = self.column.is_some_and(|it| self.read(cells[it]) == RowCell::Null);
            if is_null || types.intersects(Types::NULL) {
                self.clear(cells);
                return Ok(Some(Value::Null));
            } else if !is_required || self.column.is_some() && !types.intersects(Types::STRING) {
                self.clear(cells);
                return Ok(None);
            }
        }

        match self.column {
            Some(column) => {
                convert(std::mem::take(&mut cells[column]).text(), self.field, separator).map(Some)
            }
            None => take_object(&self.nested, cells, separator).map(Some),
        }
    }
}
