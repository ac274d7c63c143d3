//! The well-known `.proto` files, which a schema may import without a schema reference. Only their
//! names are needed: they are the same in every schema version, so compatibility checks never
//! compare them.

pub struct WellKnownFile {
    /// The import path without `.proto`. Its directory is also the package.
    pub path: &'static str,
    /// The file's message names relative to the package, separated by spaces.
    pub messages: &'static str,
    pub enums: &'static str,
}

const fn file(path: &'static str, messages: &'static str, enums: &'static str) -> WellKnownFile {
    WellKnownFile { path, messages, enums }
}

/// The options that `confluent/meta.proto` defines, all of the type `confluent.Meta`.
pub const META_OPTIONS: [&str; 5] = [
    "confluent.file_meta",
    "confluent.message_meta",
    "confluent.field_meta",
    "confluent.enum_meta",
    "confluent.enum_value_meta",
];

pub const FILES: [WellKnownFile; 30] = [
    file("confluent/meta", "Meta Rule", ""),
    file("confluent/type/decimal", "Decimal", ""),
    file("confluent/type/variant", "Variant", ""),
    file("google/protobuf/any", "Any", ""),
    file("google/protobuf/api", "Api Method Mixin", ""),
    file(
        "google/protobuf/descriptor",
        "FileDescriptorSet FileDescriptorProto DescriptorProto DescriptorProto.ExtensionRange \
         DescriptorProto.ReservedRange ExtensionRangeOptions ExtensionRangeOptions.Declaration \
         FieldDescriptorProto OneofDescriptorProto EnumDescriptorProto \
         EnumDescriptorProto.EnumReservedRange EnumValueDescriptorProto ServiceDescriptorProto \
         MethodDescriptorProto FileOptions MessageOptions FieldOptions FieldOptions.EditionDefault \
         FieldOptions.FeatureSupport OneofOptions EnumOptions EnumValueOptions ServiceOptions \
         MethodOptions UninterpretedOption UninterpretedOption.NamePart FeatureSet \
         FeatureSetDefaults FeatureSetDefaults.FeatureSetEditionDefault SourceCodeInfo \
         SourceCodeInfo.Location GeneratedCodeInfo GeneratedCodeInfo.Annotation",
        "Edition ExtensionRangeOptions.VerificationState FieldDescriptorProto.Type \
         FieldDescriptorProto.Label FileOptions.OptimizeMode FieldOptions.CType \
         FieldOptions.JSType FieldOptions.OptionRetention FieldOptions.OptionTargetType \
         MethodOptions.IdempotencyLevel FeatureSet.FieldPresence FeatureSet.EnumType \
         FeatureSet.RepeatedFieldEncoding FeatureSet.Utf8Validation FeatureSet.MessageEncoding \
         FeatureSet.JsonFormat GeneratedCodeInfo.Annotation.Semantic",
    ),
    file("google/protobuf/duration", "Duration", ""),
    file("google/protobuf/empty", "Empty", ""),
    file("google/protobuf/field_mask", "FieldMask", ""),
    file("google/protobuf/source_context", "SourceContext", ""),
    file("google/protobuf/struct", "Struct Value ListValue", "NullValue"),
    file("google/protobuf/timestamp", "Timestamp", ""),
    file(
        "google/protobuf/type",
        "Type Field Enum EnumValue Option",
        "Syntax Field.Kind Field.Cardinality",
    ),
    file(
        "google/protobuf/wrappers",
        "DoubleValue FloatValue Int64Value UInt64Value Int32Value UInt32Value BoolValue \
         StringValue BytesValue",
        "",
    ),
    file("google/type/calendar_period", "", "CalendarPeriod"),
    file("google/type/color", "Color", ""),
    file("google/type/date", "Date", ""),
    file("google/type/datetime", "DateTime TimeZone", ""),
    file("google/type/dayofweek", "", "DayOfWeek"),
    file("google/type/decimal", "Decimal", ""),
    file("google/type/expr", "Expr", ""),
    file("google/type/fraction", "Fraction", ""),
    file("google/type/interval", "Interval", ""),
    file("google/type/latlng", "LatLng", ""),
    file("google/type/money", "Money", ""),
    file("google/type/month", "", "Month"),
    file("google/type/phone_number", "PhoneNumber PhoneNumber.ShortCode", ""),
    file("google/type/postal_address", "PostalAddress", ""),
    file("google/type/quaternion", "Quaternion", ""),
    file("google/type/timeofday", "TimeOfDay", ""),
];

pub fn is_well_known(import_path: &str) -> bool {
    FILES.iter().any(|file| Some(file.path) == import_path.strip_suffix(".proto"))
}
