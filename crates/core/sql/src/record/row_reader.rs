//! Reads the columns of one key or value, in any format.

mod flat;

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_schema::{Frame, KEY_ID_HEADER, SchemaId, VALUE_ID_HEADER};
use headwater_topology::{self as topology, FormatError, Part, RawRecord};

use super::captured::CapturedColumns;
use super::migration;
use super::resolutions::{ColumnRemoval, EnvelopeResolution, Resolutions};
use crate::collection::Collection;
use crate::error::{Result, ValueError};
use crate::expr::scope::PSEUDO_COLUMNS;
use crate::format::avro::Layout;
use crate::format::correction::Correction;
use crate::format::dictionary::Dictionaries;
use crate::format::json::{self, Fields, Fit, Seed};
use crate::format::json_envelope::Envelope;
use crate::format::json_object::ObjectReader;
use crate::format::path::{ColumnPath, any_element};
use crate::format::registry::Model;
use crate::format::resolution::{Resolution, SchemaNode};
use crate::format::{
    Format, FormatSpec, InvalidText, WriterSchema, delimited, derive_schema, kafka, logical,
    microseconds, subject,
};
use crate::host::Host;
use crate::types::{Field, Type};
use crate::value::{Row, Value};
use crate::warning::WarningCode;

/// Ends the error for a captured row that is newer than the declaration of its table.
pub(crate) const REFRESH_ADVICE: &str = "Run ALTER SOURCE … REFRESH.";

pub(crate) struct RowReader {
    spec: FormatSpec,
    columns: Vec<Field>,
    record_type: Type,
    /// For PROTOBUF_NOSR, the schema derived from the columns, and the index of its message.
    own_schema: Option<(Arc<WriterSchema>, usize)>,
    host: Arc<dyn Host>,
    /// Whether the query uses each column; empty if it uses all. Unused columns may be left NULL.
    wanted: Vec<bool>,
    capacity: usize,
    fit: Fit,
    /// The fast path for flat JSON objects.
    object_reader: Option<ObjectReader>,
    resolutions: Resolutions,
    /// The TIMESTAMP columns and fields that the query uses.
    timestamps: Vec<ColumnPath>,
    /// The STRING and BYTES columns and fields that the query uses, in the value of a source.
    texts: Vec<ColumnPath>,
    times: Times,
    /// Whether another reader decodes the same records, and counts their warnings.
    is_quiet: bool,
    /// Whether the row of a view has the time 24:00 instead of midnight.
    pub keeps_end_of_day: bool,
    /// Whether a row whose schema does not fit the columns gets a note, as [`migration`] describes.
    pub notes_migrations: bool,
    pub invalid_text: InvalidText,
    captured: Option<Box<CapturedColumns>>,
    flat_schemas: flat::Schemas,
}

/// The form that the TIME and TIMESTAMP values of a row get.
enum Times {
    /// That of the decoders, which keep microseconds.
    Exact,
    /// These columns and fields are cut to milliseconds. Those that a query uses as keys or sort
    /// values have a warning.
    Cut(Vec<(ColumnPath, Option<String>)>),
    /// That of [`microseconds`].
    OfViews {
        is_any_used: bool,
        /// Reads the TIME values as they are stored, if the query uses any.
        stored: Option<Box<RowReader>>,
    },
}

/// For the format PROTOBUF_NOSR, derives a Protobuf schema from the columns and returns it with the
/// index of its message type. `None` for other formats.
pub(super) fn own_schema(
    spec: &FormatSpec,
    columns: &[Field],
) -> Result<Option<(Arc<WriterSchema>, usize)>> {
    let derived = (spec.format == Format::ProtobufNoSr)
        .then(|| derive_schema(spec, columns))
        .transpose()?
        .flatten();
    let Some(schema) = derived.as_ref().map(WriterSchema::new).transpose()? else {
        return Ok(None);
    };
    Ok(schema.message(None)?.map(|(_, id)| (Arc::new(schema), id)))
}

impl RowReader {
    pub fn new(spec: &FormatSpec, columns: Vec<Field>, host: &Arc<dyn Host>) -> Result<RowReader> {
        Ok(RowReader {
            spec: spec.clone(),
            record_type: spec.record_type(&columns),
            own_schema: own_schema(spec, &columns)?,
            host: host.clone(),
            wanted: Vec::new(),
            object_reader: None,
            resolutions: Resolutions::new(spec, &columns, &[], host),
            timestamps: ColumnPath::default().descendants_of_type(&columns, &Type::Timestamp),
            texts: Vec::new(),
            times: Times::Exact,
            is_quiet: false,
            keeps_end_of_day: true,
            notes_migrations: false,
            invalid_text: InvalidText::Replace,
            captured: None,
            flat_schemas: flat::Schemas::new(),
            capacity: columns.len(),
            fit: if spec.sampled { Fit::Sampled } else { Fit::Declared },
            columns,
        }
        .with_object_reader())
    }

    #[inline]
    fn fields(&self) -> Fields<'_> {
        Fields {
            fields: &self.columns,
            wanted: &self.wanted,
            capacity: self.capacity,
            fit: self.fit,
        }
    }

    /// Rebuilds the fast JSON reader. Must be called after every change of [`Self::fields`].
    fn with_object_reader(mut self) -> RowReader {
        if matches!(self.spec.format, Format::Json | Format::JsonSr) {
            self.object_reader = ObjectReader::new(&self.fields());
        }
        self
    }

    /// Configures the reader for the record values of a stream or table. `used` marks the columns
    /// that the query needs. Rows are allocated with room for columns that are appended later, such
    /// as ROWTIME.
    pub fn for_source(mut self, used: &[bool]) -> RowReader {
        self.timestamps.retain(|path| path.is_wanted(used));
        for ty in [Type::String, Type::Bytes] {
            let paths = ColumnPath::default().descendants_of_type(&self.columns, &ty);
            self.texts.extend(paths.into_iter().filter(|path| path.is_wanted(used)));
        }

        RowReader {
            resolutions: Resolutions::new(&self.spec, &self.columns, used, &self.host),
            wanted: used.to_vec(),
            capacity: used.len().max(self.capacity + PSEUDO_COLUMNS.len()),
            ..self
        }
        .with_object_reader()
    }

    /// Ends the warnings of very late timestamps, for a table whose records have known units.
    pub fn trust_time_units(&mut self) {
        self.timestamps.clear();
    }

    /// Makes the reader cut times to milliseconds. It counts those that lose digits in the fields
    /// whose positions meet `is_compared`.
    pub fn cut_times(&mut self, topic: &str, is_compared: impl Fn(&[usize]) -> bool) {
        let paths = ColumnPath::of_times(&self.columns).into_iter().map(|path| {
            let warning = is_compared(path.positions()).then(|| {
                format!(
                    "The column {path} of the topic {topic} is cut to milliseconds, so as a key or \
                     sort value it can merge or reorder rows. To keep all digits of a captured \
                     time, declare it with its stored type, BIGINT or STRING."
                )
            });
            (path, warning)
        });
        self.times = Times::Cut(paths.collect());
    }

    /// Makes the reader give times the form that views have. An empty `used` stands for all columns.
    pub fn read_times_of_views(&mut self, used: &[bool]) -> Result<()> {
        let is_any_used = ColumnPath::of_times(&self.columns).iter().any(|it| it.is_wanted(used));
        let mut wanted = vec![false; self.columns.len()];
        for path in ColumnPath::default().descendants_of_type(&self.columns, &Type::Time) {
            wanted[path.positions()[0]] |= path.is_wanted(used);
        }

        let mut stored = None;
        if wanted.contains(&true)
            && let Some(columns) = microseconds::stored_columns(&self.columns, self.spec.format)
        {
            let reader = RowReader::new(&self.spec, columns, &self.host)?;
            let reader = RowReader { fit: Fit::Narrowing, is_quiet: true, ..reader };
            stored = Some(Box::new(reader.for_source(&wanted)));
        }
        self.times = Times::OfViews { is_any_used, stored };
        Ok(())
    }

    /// Whether a time that the query uses gets another form than the decoders give it.
    #[inline]
    pub fn converts_times(&self) -> bool {
        match &self.times {
            Times::Exact => false,
            Times::Cut(paths) => !paths.is_empty(),
            Times::OfViews { is_any_used, .. } => *is_any_used,
        }
    }

    fn convert_times(&self, field: topology::Field<'_>, bytes: &[u8], row: &mut [Value]) {
        match &self.times {
            Times::Exact => {}
            Times::Cut(paths) => {
                for (path, warning) in paths {
                    if path.has_microseconds(row) {
                        path.cut_microseconds(row);
                        if let Some(warning) = warning {
                            self.host.count_warning(WarningCode::TimeTruncated, warning);
                        }
                    }
                }
            }
            Times::OfViews { stored, .. } => {
                let reader = stored.as_ref().filter(|_| self.keeps_end_of_day);
                let reader = reader.filter(|_| microseconds::has_midnight(row));
                let stored = reader.and_then(|it| it.decode(field, bytes).ok());
                microseconds::convert(row, &stored.unwrap_or_default());
            }
        }
    }

    pub fn removed_columns(
        &self,
        topic: &str,
        removal: ColumnRemoval,
        newest_record: &dyn Fn(&str) -> Result<Option<RawRecord>>,
    ) -> Result<BTreeSet<String>> {
        let schema_id = |record: RawRecord| {
            let field = topology::Field { topic, part: Part::Value, headers: &record.headers };
            Frame::read(id_header(field), record.value.as_deref()?).ok().map(|frame| frame.id)
        };
        let newest = || Ok(newest_record(topic)?.and_then(schema_id));
        self.resolutions.removed_columns(&subject(topic, Part::Value), removal, &newest)
    }

    /// Makes the reader of a captured table append a note to a row in which a used column has
    /// another type, and ignore the types of unused columns.
    pub fn note_changed_types(&mut self, table: &Collection, part: Part) {
        if self.spec.format == Format::Avro {
            self.captured = CapturedColumns::new(table, part, &self.wanted).map(Box::new);
        }
        if let Times::OfViews { stored: Some(reader), .. } = &mut self.times {
            reader.note_changed_types(table, part);
        }
    }

    /// Removes a row's note. It becomes an error if the record is newer than the declaration. The
    /// policy to skip makes that a warning, unless all rows would then be sorted wrongly.
    #[inline]
    pub fn check_changed_type(
        &self,
        topic: &str,
        offset: i64,
        row: &mut Row,
    ) -> Result<(), FormatError> {
        if let Some(captured) = &self.captured
            && row.len() > self.columns.len()
            && let Some(note @ Value::String(text)) = &row.pop()
            && offset >= captured.declared_offset
        {
            let message = format!("{text} {REFRESH_ADVICE}");
            if captured.concerns_order(note) || !self.host.skips_errors() {
                // The record itself is valid, so it must not be skipped.
                return Err(FormatError::Unavailable(message));
            }
            self.warn_of_loss(topic, &format_args!("{message}"));
        }
        Ok(())
    }

    pub fn strict(self) -> RowReader {
        RowReader { fit: Fit::Strict, ..self }.with_object_reader()
    }

    /// Deserializes a key or value. The row is empty if there are no columns, or if the bytes
    /// represent null.
    pub fn read(&self, field: topology::Field<'_>, bytes: &[u8]) -> Result<Row, FormatError> {
        let mut row = self.decode(field, bytes)?;
        self.check_timestamps(field.topic, &row);
        self.check_texts(field.topic, &row);
        if self.converts_times() {
            self.convert_times(field, bytes, &mut row);
        }
        if field.part == Part::Key && bytes.starts_with(b"{\"") {
            self.check_whole_key(field.topic, bytes, &row);
        }
        Ok(row)
    }

    /// Whether reading this key is certain to raise neither an error nor a warning.
    #[inline]
    pub fn is_plain_key(&self, bytes: &[u8]) -> bool {
        matches!((self.spec.format, &self.record_type), (Format::Kafka, Type::String))
            && !bytes.starts_with(b"{")
    }

    /// Warns if a key's only column has taken a whole JSON object for its value, although the
    /// value is inside the object. Source connectors write such keys. Reading the inner value
    /// instead would change the keys of stored rows, and the partitions that a join expects.
    fn check_whole_key(&self, topic: &str, bytes: &[u8], row: &[Value]) {
        let ([column], Ok(text)) = (&self.columns[..], std::str::from_utf8(bytes)) else { return };
        let is_whole = match (self.spec.format, row) {
            (Format::Kafka, [Value::BigInt(_) | Value::Double(_) | Value::String(_)]) => true,
            (Format::Json, [Value::String(_)]) => self.spec.unwrapped,
            _ => false,
        };
        if !is_whole {
            return;
        }

        let envelope = Envelope::parse(text).filter(|it| it.connect_schema().is_some());
        let members = json::members(envelope.as_ref().map_or(text, |it| it.payload.get()));
        let has_value = members.map_or(envelope.is_some(), |members| {
            members.keys().any(|name| name.eq_ignore_ascii_case(&column.name))
        });
        if has_value {
            self.host.count_warning(WarningCode::ColumnMismatch, &format!(
                "The key column {} of the topic {topic} has a whole JSON object, and not the value \
                 inside it. Declare a STRUCT of the object's fields, with KEY_FORMAT = 'JSON'.",
                column.name
            ));
        }
    }

    /// Warns of a number that is too large to be milliseconds. A record without a logical type
    /// does not give its unit.
    fn check_timestamps(&self, topic: &str, row: &[Value]) {
        for path in &self.timestamps {
            if path.any(row, &|value| any_element(value, &logical::is_implausible)) {
                self.host.count_warning(WarningCode::ColumnMismatch, &format!(
                    "The column {path} of the topic {topic} is after the year 9999. If its numbers \
                     are not milliseconds, declare it BIGINT and divide it, or set the connector's \
                     time.precision.mode=connect."
                ));
            }
        }
    }

    /// Warns of a change event's marker for a value that PostgreSQL has not sent.
    fn check_texts(&self, topic: &str, row: &[Value]) {
        for path in &self.texts {
            if path.any(row, &|value| any_element(value, &logical::is_unavailable)) {
                self.host.count_warning(WarningCode::UnavailableValue, &format!(
                    "The column {path} of the topic {topic} has a marker instead of an unchanged \
                     value. Set REPLICA IDENTITY FULL on its table, and snapshot it again."
                ));
            }
        }
    }

    fn decode(&self, field: topology::Field<'_>, bytes: &[u8]) -> Result<Row, FormatError> {
        let row = match self.spec.format {
            _ if self.columns.is_empty() => Ok(Row::new()),
            Format::Kafka if self.record_type == Type::String && self.is_wanted(0) => {
                self.invalid_text.read(bytes).map(|text| self.row_of(text))
            }
            Format::Kafka => kafka::read(bytes, &self.record_type).map(|value| self.row_of(value)),
            Format::Delimited => self.read_delimited(field.topic, bytes),
            Format::JsonSr => return self.read_json_with_schema(field, bytes),
            Format::Json => json_text(bytes).and_then(|text| self.read_json(field.topic, text)),
            _ => match self.own_schema.as_ref().map(|(schema, id)| (&schema.0, *id)) {
                Some((Model::Protobuf(layout, _), id)) => {
                    layout.read(id, bytes, &self.columns, &self.wanted, self.invalid_text)
                }
                _ => return self.read_framed(field, bytes),
            },
        };
        row.map_err(FormatError::from)
    }

    /// Deserializes like [`RowReader::read`], but reuses `row` for a flat JSON object. `row` must
    /// contain only NULLs, and may keep extra NULLs after the columns.
    #[inline(always)]
    pub fn read_into(
        &self,
        field: topology::Field<'_>,
        bytes: &[u8],
        row: &mut Row,
        dictionaries: &mut Dictionaries,
    ) -> Result<(), FormatError> {
        if let Some(reader) = &self.object_reader
            && self.spec.format == Format::Json
            && !self.spec.unwrapped
            && !self.columns.is_empty()
            && let json = without_prefix(bytes)
            && !Envelope::may_be(json)
        {
            if row.len() < self.columns.len() {
                row.resize_with(self.capacity, Value::default);
            }
            if reader.read_into(&self.fields(), json, row, dictionaries).is_some() {
                if !self.timestamps.is_empty() {
                    self.check_timestamps(field.topic, row);
                }
                if self.converts_times() {
                    self.convert_times(field, bytes, row);
                }
                return Ok(());
            }
        }
        *row = self.read(field, bytes)?;
        Ok(())
    }

    fn row_of(&self, value: Value) -> Row {
        match value {
            Value::Struct(row) if !self.spec.unwrapped => Arc::unwrap_or_clone(row),
            Value::Null => Row::new(),
            value => {
                let mut row = Row::with_capacity(self.capacity);
                row.push(value);
                row
            }
        }
    }

    fn corrected(&self, mut row: Row, corrections: &[Correction]) -> Result<Row, ValueError> {
        let warn = |code, warning: &str| {
            // A captured row without a column is older than that column, or else gets a note.
            let is_expected = self.captured.is_some() && code == WarningCode::ColumnMissing;
            if !self.is_quiet && !is_expected {
                self.host.count_warning(code, warning);
            }
        };
        corrections.iter().try_for_each(|it| it.apply(&mut row, warn)).map(|()| row)
    }

    fn is_wanted(&self, index: usize) -> bool {
        self.wanted.get(index) != Some(&false)
    }

    fn read_delimited(&self, topic: &str, bytes: &[u8]) -> Result<Row, ValueError> {
        let on_loss = |index: usize, loss| {
            if self.is_wanted(index) {
                self.warn_of_loss(topic, &format_args!("{}: {loss}", self.columns[index].name));
            }
        };

        let mut row = Row::with_capacity(self.capacity);
        delimited::read(bytes, &self.columns, self.spec.delimiter, &mut row, on_loss)?;

        let is_replaced = |it: &Value| it.as_str().is_some_and(|it| it.contains('\u{fffd}'));
        if !bytes.is_ascii()
            && row.iter().enumerate().any(|(index, it)| self.is_wanted(index) && is_replaced(it))
        {
            // The character can also be one of a valid line.
            self.invalid_text.read(bytes)?;
        }
        Ok(row)
    }

    fn warn_of_loss(&self, topic: &str, loss: &dyn std::fmt::Display) {
        self.host.count_warning(
            WarningCode::ColumnMismatch,
            &format!("The topic {topic} has values that a column cannot hold. {loss}"),
        );
    }

    /// Reads plain JSON, or the payload of Kafka Connect's envelope.
    fn read_json(&self, topic: &str, text: &str) -> Result<Row, ValueError> {
        let resolved = Envelope::parse(text)
            .and_then(|envelope| Some((self.resolutions.of_envelope(topic, &envelope)?, envelope)));
        let Some((resolution, envelope)) = resolved else {
            return self.parse_json(topic, text, self.fit);
        };
        let EnvelopeResolution { payload, outer_columns } = &*resolution;

        // The payload's columns were inferred from its schema, and not from the form of its values.
        let fit = if self.fit == Fit::Strict { Fit::Sampled } else { self.fit };
        let mut row = self.parse_json(topic, &payload.rewrite(envelope.payload.get())?, fit)?;
        if !outer_columns.is_empty() {
            row.resize(self.columns.len(), Value::Null);
        }
        if outer_columns.iter().any(|index| self.is_wanted(*index)) {
            let mut outer = self.parse_json_as(text, self.fit.allowing_distortion())?;
            outer_columns.iter().for_each(|index| row[*index] = std::mem::take(&mut outer[*index]));
        }
        self.corrected(row, &payload.corrections)
    }

    /// Parses JSON, and warns if a column's type distorts a value.
    fn parse_json(&self, topic: &str, text: &str, fit: Fit) -> Result<Row, ValueError> {
        match self.parse_json_as(text, fit) {
            Err(loss) if fit == Fit::Declared => {
                let fit = if self.host.skips_errors() { Fit::Narrowing } else { Fit::Rounding };
                let row = self.parse_json_as(text, fit)?;
                self.warn_of_loss(topic, &loss);
                Ok(row)
            }
            Err(distortion) if fit == Fit::Sampled => {
                let row = self.parse_json_as(text, Fit::Distorting)?;
                self.host.count_warning(WarningCode::ColumnMismatch, &format!(
                    "A record of the topic {topic} does not fit an inferred column. {distortion} \
                     Declare the columns."
                ));
                Ok(row)
            }
            outcome => outcome,
        }
    }

    fn parse_json_as(&self, text: &str, fit: Fit) -> Result<Row, ValueError> {
        if self.spec.unwrapped {
            return Seed { ty: &self.record_type, fit }.read(text).map(|value| self.row_of(value));
        }
        let object = Fields { fit, ..self.fields() };
        self.object_reader
            .as_ref()
            .and_then(|it| it.read(&object, text))
            .map_or_else(|| object.read(text), Ok)
    }

    /// Reads a JSON_SR record. A record without a known schema is read as plain JSON.
    fn read_json_with_schema(
        &self,
        field: topology::Field<'_>,
        bytes: &[u8],
    ) -> Result<Row, FormatError> {
        let text = json_text(bytes)?;
        let resolution = match Frame::read(id_header(field), bytes) {
            Ok(frame) => self.resolutions.of_json_schema(field, frame.id)?,
            Err(_) => None,
        };
        let Some(resolution) = resolution else { return Ok(self.read_json(field.topic, text)?) };

        let row = self.parse_json(field.topic, &resolution.rewrite(text)?, self.fit)?;
        Ok(self.corrected(row, &resolution.corrections)?)
    }

    fn read_framed(&self, field: topology::Field<'_>, bytes: &[u8]) -> Result<Row, FormatError> {
        let invalid = |error: &dyn std::fmt::Display| FormatError::Invalid(error.to_string());
        let header = id_header(field);
        let frame = Frame::read(header, bytes).map_err(|error| invalid(&error))?;
        let payload = if header.is_some() { bytes } else { without_prefix(bytes) };
        if let Some(row) = self.read_flat_row(frame.id, payload) {
            return Ok(row);
        }

        let schema = self.resolutions.schema(field, frame.id)?;
        let schema = schema
            .ok_or_else(|| invalid(&format_args!("The registry has no schema {}.", frame.id)))?;

        let (row, resolution) = match &schema.0 {
            Model::Avro(layout) => {
                let resolution = self.resolutions.of_binary(field, frame.id, layout.root())?;
                // The schema is now known to be available.
                self.flat_schema(field, frame.id);
                if let Some(captured) = &self.captured {
                    let schema = (frame.id, layout, &*resolution);
                    return Ok(self.read_captured(captured, field.part, schema, payload)?);
                }

                (self.read_avro(layout, &resolution, payload)?, resolution)
            }
            Model::Protobuf(layout, codec) => {
                let (codec, payload) = codec.open(&frame).map_err(|error| invalid(&error))?;
                let id = codec
                    .record_name()
                    .and_then(|name| layout.message(name))
                    .expect("the layout has the codec's messages");
                let message = SchemaNode::Protobuf(layout, id);
                let resolution = self.resolutions.of_binary(field, frame.id, message)?;
                match &resolution.record_type {
                    Type::Struct(columns) if !self.spec.unwrapped => (
                        layout.read(id, payload, columns, &self.wanted, self.invalid_text)?,
                        resolution,
                    ),
                    // The source was declared with another format, which can unwrap a column.
                    _ => {
                        return Ok(layout.read(
                            id,
                            payload,
                            &self.columns,
                            &self.wanted,
                            self.invalid_text,
                        )?);
                    }
                }
            }
            Model::Json(_) => return self.read_json_with_schema(field, bytes),
        };
        Ok(self.resolved(row, &resolution, field.part)?)
    }

    fn read_avro(
        &self,
        layout: &Layout,
        resolution: &Resolution,
        payload: &[u8],
    ) -> Result<Row, ValueError> {
        let wanted = if self.spec.unwrapped { &[] } else { &self.wanted[..] };
        let value = layout.read(payload, &resolution.record_type, wanted, self.invalid_text)?;
        Ok(self.row_of(value))
    }

    fn resolved(&self, row: Row, resolution: &Resolution, part: Part) -> Result<Row, ValueError> {
        if self.notes_migrations {
            return migration::corrected(row, resolution, part, &*self.host);
        }
        self.corrected(row, &resolution.corrections)
    }

    fn read_captured(
        &self,
        captured: &CapturedColumns,
        part: Part,
        (id, layout, resolution): (SchemaId, &Layout, &Resolution),
        payload: &[u8],
    ) -> Result<Row, ValueError> {
        let retyped = captured.retyped(id, layout);
        let whole = self.read_avro(layout, resolution, payload);
        let whole = whole.and_then(|row| self.resolved(row, resolution, part));
        let (mut row, misfit) = if let Ok(row) = whole {
            (row, None)
        } else {
            let (row, misfit) = captured.read_separately(
                (layout, resolution),
                payload,
                &retyped,
                self.invalid_text,
            )?;
            (self.resolved(row, resolution, part)?, misfit)
        };

        // A row has at most one note.
        if row.len() == self.columns.len() {
            let note = misfit.or(retyped.first().copied()).map(|index| captured.note(index));
            let mut corrections = resolution.corrections.iter().filter(|_| part == Part::Value);
            let migration = |it: &Correction| match it.path.is_wanted(&self.wanted) {
                true => it.migration(&row),
                false => it.removal(),
            };
            let note = note.or_else(|| corrections.find_map(migration).map(Value::from));
            row.extend(note);
        }
        Ok(row)
    }
}

fn json_text(bytes: &[u8]) -> Result<&str, ValueError> {
    std::str::from_utf8(without_prefix(bytes))
        .map_err(|_| ValueError::malformed("It is not JSON, nor any text in UTF-8."))
}

/// The value of the record header that carries the schema id of the key or value, as an alternative
/// to a payload prefix.
pub(super) fn id_header(field: topology::Field<'_>) -> Option<&[u8]> {
    let name = if field.part == Part::Key { KEY_ID_HEADER } else { VALUE_ID_HEADER };
    field.headers.iter().rfind(|(known, _)| known == name)?.1.as_deref()
}

/// Strips a leading schema id or GUID, if there is one. No JSON begins with those magic bytes.
#[inline]
fn without_prefix(bytes: &[u8]) -> &[u8] {
    match bytes {
        [0, _, _, _, _, rest @ ..] => rest,
        [1, rest @ ..] if rest.len() >= 16 => &rest[16..],
        _ => bytes,
    }
}
