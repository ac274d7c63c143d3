//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connect_data::choices

// headwater_connect_data::ConfigDef
fn ConfigDef_members(a: &ConfigDef) { match a { ConfigDef { .. } => {  } } }
fn ConfigDef_new() -> ConfigDef { <ConfigDef>::new() }
fn ConfigDef_group(this: ConfigDef, group: impl Into<String>) -> ConfigDef { <ConfigDef>::group(this, group) }
fn ConfigDef_define(this: ConfigDef, setting: Setting) -> ConfigDef { <ConfigDef>::define(this, setting) }
fn ConfigDef_ignore(this: ConfigDef, names: &[&str]) -> ConfigDef { <ConfigDef>::ignore(this, names) }
fn ConfigDef_refuse(this: ConfigDef, names: &[&str], reason: &str) -> ConfigDef { <ConfigDef>::refuse(this, names, reason) }
fn ConfigDef_only(this: ConfigDef, name: &str, default: &str, reason: &str) -> ConfigDef { <ConfigDef>::only(this, name, default, reason) }
fn ConfigDef_embed(this: ConfigDef, prefix: &str, other: ConfigDef) -> ConfigDef { <ConfigDef>::embed(this, prefix, other) }
fn ConfigDef_settings<'this>(this: &'this ConfigDef) -> (&'this [Setting],) { let returned = (<ConfigDef>::settings(this),); returned }
fn ConfigDef_setting<'this>(this: &'this ConfigDef, name: &str) -> Option<&'this Setting> { <ConfigDef>::setting(this, name) }
fn ConfigDef_validate(this: &ConfigDef, properties: &headwater_connect_data::Properties) -> Vec<ConfigProblem> { <ConfigDef>::validate(this, properties) }
fn ConfigDef_parse(this: &ConfigDef, properties: &headwater_connect_data::Properties) -> headwater_connect_data::Result<Config> { <ConfigDef>::parse(this, properties) }
fn ConfigDef_traits(a: Box<ConfigDef>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Default> { a }

// headwater_connect_data::ConfigProblem
fn ConfigProblem_members(a: &ConfigProblem) { match a { ConfigProblem { name: b0, message: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn ConfigProblem_new(name: impl Into<String>, message: impl Into<String>) -> ConfigProblem { <ConfigProblem>::new(name, message) }
fn ConfigProblem_invalid(name: &str, reason: impl std::fmt::Display) -> ConfigProblem { <ConfigProblem>::invalid(name, reason) }
fn ConfigProblem_traits(a: Box<ConfigProblem>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq + Eq> { a }
fn ConfigProblem_traits_2(a: Box<ConnectError>) -> Box<impl ?Sized + From<ConfigProblem>> { a }

// headwater_connect_data::Properties
fn Properties_alias(a: Box<headwater_connect_data::Properties>) -> Box<std::collections::BTreeMap<String, String>> { a }

// headwater_connect_data::Declaration
fn Declaration_members<T>(a: &Declaration<T>) { match a { Declaration { .. } => {  } } }
fn Declaration_new<T: 'static>(definition: ConfigDef, reader: impl Fn(&Config, &str) -> Result<T, ConfigProblem> + Send + Sync + 'static) -> Declaration<T> { <Declaration<T>>::new(definition, reader) }
fn Declaration_prefixed<T: 'static>(this: Declaration<T>, prefix: impl Into<String>) -> Declaration<T> { <Declaration<T>>::prefixed(this, prefix) }
fn Declaration_only_if<T: 'static>(this: Declaration<T>, is_defined: bool) -> Declaration<Option<T>> { <Declaration<T>>::only_if(this, is_defined) }
fn Declaration_map<T: 'static, U: 'static>(this: Declaration<T>, convert: fn(T) -> U) -> Declaration<U> { <Declaration<T>>::map::<U>(this, convert) }
fn Declaration_config_def<T: 'static>(this: Declaration<T>) -> ConfigDef { <Declaration<T>>::config_def(this) }
fn Declaration_parse<T: 'static>(this: &Declaration<T>, properties: &headwater_connect_data::Properties) -> Result<T, ConfigProblem> { <Declaration<T>>::parse(this, properties) }
fn Declaration_read<T: 'static>(this: &Declaration<T>, config: &Config) -> Result<T, ConfigProblem> { <Declaration<T>>::read(this, config) }
fn Declaration_traits<T>(a: Box<Declaration<T>>) -> Box<impl ?Sized + Send + Sync + Unpin + FieldSource<T>> { a }

// headwater_connect_data::declare::FieldSource
fn FieldSource_add_to<T, This: FieldSource<T>>(this: This, definition: &mut ConfigDef, doc: &str) -> Box<dyn Fn(&Config, &str) -> Result<T, ConfigProblem> + Send + Sync> { <This as FieldSource<T>>::add_to(this, definition, doc) }
const _: () = { struct Own<This>(*const This); impl<T, This: FieldSource<T>> FieldSource<T> for Own<This> { fn add_to(self: Self, definition: &mut ConfigDef, doc: &str) -> Box<dyn Fn(&Config, &str) -> Result<T, ConfigProblem> + Send + Sync> { loop {} } } };
fn FieldSource_dyn<T>(_: &dyn FieldSource<T>) {  }
fn FieldSource_traits<T>(a: Box<Declaration<T>>) -> Box<impl ?Sized + FieldSource<T>> { a }
fn FieldSource_traits_2<T: FromSetting>(a: Box<Setting>) -> Box<impl ?Sized + FieldSource<T>> { a }
fn FieldSource_traits_3(a: Box<Setting>) -> Box<impl ?Sized + FieldSource<std::collections::BTreeMap<String, String>>> { a }

// headwater_connect_data::declare::boolean
fn boolean(name: impl Into<String>) -> Setting { headwater_connect_data::declare::boolean(name) }

// headwater_connect_data::declare::class
fn class(name: impl Into<String>) -> Setting { headwater_connect_data::declare::class(name) }

// headwater_connect_data::declare::external
fn external<T: FromSetting + 'static>(name: &'static str) -> Declaration<T> { headwater_connect_data::declare::external::<T>(name) }

// headwater_connect_data::declare::int
fn int(name: impl Into<String>) -> Setting { headwater_connect_data::declare::int(name) }

// headwater_connect_data::declare::list
fn list(name: impl Into<String>) -> Setting { headwater_connect_data::declare::list(name) }

// headwater_connect_data::declare::long
fn long(name: impl Into<String>) -> Setting { headwater_connect_data::declare::long(name) }

// headwater_connect_data::declare::originals
fn originals() -> Declaration<headwater_connect_data::Properties> { headwater_connect_data::declare::originals() }

// headwater_connect_data::declare::password
fn password(name: impl Into<String>) -> Setting { headwater_connect_data::declare::password(name) }

// headwater_connect_data::declare::short
fn short(name: impl Into<String>) -> Setting { headwater_connect_data::declare::short(name) }

// headwater_connect_data::declare::string
fn string(name: impl Into<String>) -> Setting { headwater_connect_data::declare::string(name) }

// headwater_connect_data::Config
fn Config_members(a: &Config) { match a { Config { .. } => {  } } }
fn Config_external<'this>(this: &'this Config, name: &str) -> Option<&'this str> { <Config>::external(this, name) }
fn Config_originals<'this>(this: &'this Config) -> (&'this headwater_connect_data::Properties,) { let returned = (<Config>::originals(this),); returned }
fn Config_with_prefix(this: &Config, prefix: &str) -> headwater_connect_data::Properties { <Config>::with_prefix(this, prefix) }
fn Config_is_set(this: &Config, name: &str) -> bool { <Config>::is_set(this, name) }
fn Config_string<'this>(this: &'this Config, name: &str) -> (&'this str,) { let returned = (<Config>::string(this, name),); returned }
fn Config_optional_string<'this>(this: &'this Config, name: &str) -> Option<&'this str> { <Config>::optional_string(this, name) }
fn Config_boolean(this: &Config, name: &str) -> bool { <Config>::boolean(this, name) }
fn Config_int(this: &Config, name: &str) -> i32 { <Config>::int(this, name) }
fn Config_long(this: &Config, name: &str) -> i64 { <Config>::long(this, name) }
fn Config_optional_long(this: &Config, name: &str) -> Option<i64> { <Config>::optional_long(this, name) }
fn Config_double(this: &Config, name: &str) -> f64 { <Config>::double(this, name) }
fn Config_list<'this>(this: &'this Config, name: &str) -> Vec<&'this str> { <Config>::list(this, name) }
fn Config_traits(a: Box<Config>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connect_data::Importance
fn Importance_members(a: &Importance) { match a { Importance::High => {  } Importance::Medium => {  } Importance::Low => {  } } }
fn Importance_name(this: Importance) -> (&'static str,) { let returned = (<Importance>::name(this),); returned }
fn Importance_traits(a: Box<Importance>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_connect_data::Setting
fn Setting_members(a: &Setting) { match a { Setting { name: b0, setting_type: b1, required: b2, default: b3, validator: b4, importance: b5, group: b6, display_name: b7, documentation: b8, support: b9 } => { let _: *const String = b0; let _: *const SettingType = b1; let _: *const bool = b2; let _: *const Option<String> = b3; let _: *const Option<Validator> = b4; let _: *const Importance = b5; let _: *const Option<String> = b6; let _: *const Option<String> = b7; let _: *const String = b8; let _: *const Support = b9; } } }
fn Setting_new(name: impl Into<String>, setting_type: SettingType) -> Setting { <Setting>::new(name, setting_type) }
fn Setting_boolean(name: impl Into<String>) -> Setting { <Setting>::boolean(name) }
fn Setting_string(name: impl Into<String>) -> Setting { <Setting>::string(name) }
fn Setting_short(name: impl Into<String>) -> Setting { <Setting>::short(name) }
fn Setting_int(name: impl Into<String>) -> Setting { <Setting>::int(name) }
fn Setting_long(name: impl Into<String>) -> Setting { <Setting>::long(name) }
fn Setting_double(name: impl Into<String>) -> Setting { <Setting>::double(name) }
fn Setting_list(name: impl Into<String>) -> Setting { <Setting>::list(name) }
fn Setting_class(name: impl Into<String>) -> Setting { <Setting>::class(name) }
fn Setting_password(name: impl Into<String>) -> Setting { <Setting>::password(name) }
fn Setting_required(this: Setting) -> Setting { <Setting>::required(this) }
fn Setting_default(this: Setting, value: impl std::string::ToString) -> Setting { <Setting>::default(this, value) }
fn Setting_validator(this: Setting, validator: Validator) -> Setting { <Setting>::validator(this, validator) }
fn Setting_one_of(this: Setting, values: &'static [&'static str]) -> Setting { <Setting>::one_of(this, values) }
fn Setting_one_of_exactly(this: Setting, values: &'static [&'static str]) -> Setting { <Setting>::one_of_exactly(this, values) }
fn Setting_at_least(this: Setting, min: i64) -> Setting { <Setting>::at_least(this, min) }
fn Setting_between(this: Setting, min: i64, max: i64) -> Setting { <Setting>::between(this, min, max) }
fn Setting_non_empty(this: Setting) -> Setting { <Setting>::non_empty(this) }
fn Setting_checked_by(this: Setting, check: fn(&str) -> headwater_connect_data::Result<()>) -> Setting { <Setting>::checked_by(this, check) }
fn Setting_high(this: Setting) -> Setting { <Setting>::high(this) }
fn Setting_low(this: Setting) -> Setting { <Setting>::low(this) }
fn Setting_group(this: Setting, group: impl Into<String>) -> Setting { <Setting>::group(this, group) }
fn Setting_display_name(this: Setting, name: impl Into<String>) -> Setting { <Setting>::display_name(this, name) }
fn Setting_doc(this: Setting, documentation: impl Into<String>) -> Setting { <Setting>::doc(this, documentation) }
fn Setting_ignored(this: Setting) -> Setting { <Setting>::ignored(this) }
fn Setting_refused(this: Setting, reason: impl Into<String>) -> Setting { <Setting>::refused(this, reason) }
fn Setting_recommended_values(this: &Setting) -> (&'static [&'static str],) { let returned = (<Setting>::recommended_values(this),); returned }
fn Setting_is_pattern(this: &Setting) -> bool { <Setting>::is_pattern(this) }
fn Setting_matches(this: &Setting, name: &str) -> bool { <Setting>::matches(this, name) }
fn Setting_check(this: &Setting, name: &str, value: Option<&str>) -> headwater_connect_data::Result<()> { <Setting>::check(this, name, value) }
fn Setting_traits(a: Box<Setting>) -> Box<impl ?Sized + Send + Sync + Unpin + FieldSource<std::collections::BTreeMap<String, String>> + std::fmt::Debug + Clone> { a }
fn Setting_traits_2<T: FromSetting>(a: Box<Setting>) -> Box<impl ?Sized + FieldSource<T>> { a }

// headwater_connect_data::SettingType
fn SettingType_members(a: &SettingType) { match a { SettingType::Boolean => {  } SettingType::String => {  } SettingType::Short => {  } SettingType::Int => {  } SettingType::Long => {  } SettingType::Double => {  } SettingType::List => {  } SettingType::Class => {  } SettingType::Password => {  } } }
fn SettingType_name(this: SettingType) -> (&'static str,) { let returned = (<SettingType>::name(this),); returned }
fn SettingType_traits(a: Box<SettingType>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::Support
fn Support_members(a: &Support) { match a { Support::Obeyed => {  } Support::Ignored => {  } Support::Refused(b0) => { let _: *const String = b0; } } }
fn Support_traits(a: Box<Support>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq + Eq> { a }

// headwater_connect_data::Validator
fn Validator_members(a: &Validator) { match a { Validator::AtLeast(b0) => { let _: *const i64 = b0; } Validator::Between(b0, b1) => { let _: *const i64 = b0; let _: *const i64 = b1; } Validator::OneOf(b0) => { let _: *const &'static [&'static str] = b0; } Validator::OneOfIgnoreCase(b0) => { let _: *const &'static [&'static str] = b0; } Validator::NonEmpty => {  } Validator::Regex => {  } Validator::BacktrackingRegex => {  } Validator::Custom(b0) => { let _: *const fn(&str) -> headwater_connect_data::Result<()> = b0; } } }
fn Validator_traits(a: Box<Validator>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy> { a }

// headwater_connect_data::ErrorTolerance
fn ErrorTolerance_members(a: &ErrorTolerance) { match a { ErrorTolerance::None => {  } ErrorTolerance::All => {  } } }
fn ErrorTolerance_NAMES() -> &'static [&'static str] { <ErrorTolerance>::NAMES }
fn ErrorTolerance_declaration() -> Declaration<ErrorTolerance> { <ErrorTolerance>::declaration() }
fn ErrorTolerance_traits(a: Box<ErrorTolerance>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + FromSetting + std::fmt::Display> { a }

// headwater_connect_data::FromSetting
fn FromSetting_VALIDATOR<This: FromSetting>() -> Option<Validator> { <This as FromSetting>::VALIDATOR }
fn FromSetting_IS_SECRET<This: FromSetting>() -> bool { <This as FromSetting>::IS_SECRET }
fn FromSetting_parse<This: FromSetting>(value: RawValue<'_>) -> Result<This, ConfigProblem> { <This as FromSetting>::parse(value) }
fn FromSetting_supertraits<This: FromSetting>(a: This) -> impl Sized { a }
const _: () = { struct Own<This>(*const This); impl<This: FromSetting> FromSetting for Own<This> where Self: Sized { fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: FromSetting> FromSetting for Own<This> where Self: Sized { fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> { loop {} } const VALIDATOR: Option<Validator> = loop {}; const IS_SECRET: bool = loop {}; } };
fn FromSetting_traits(a: Box<String>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_2(a: Box<i16>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_3(a: Box<i32>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_4(a: Box<i64>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_5(a: Box<u16>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_6(a: Box<u32>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_7(a: Box<u64>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_8(a: Box<usize>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_9(a: Box<bool>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_10(a: Box<std::sync::Arc<str>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_11(a: Box<std::time::Duration>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_12(a: Box<regex::Regex>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_13<T: FromSetting>(a: Box<Option<T>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_14<T: FromSetting>(a: Box<Vec<T>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_15(a: Box<Verbatim>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_16(a: Box<Secret>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_17<T: FromSetting>(a: Box<Named<T>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_18(a: Box<SimpleDateFormat>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_19(a: Box<ErrorTolerance>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_20(a: Box<DecimalFormat>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_21(a: Box<&'static headwater_connect_data::Plugin<dyn Transform>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_22(a: Box<&'static headwater_connect_data::Plugin<dyn Predicate>>) -> Box<impl ?Sized + FromSetting> { a }
fn FromSetting_traits_23(a: Box<Adjustment>) -> Box<impl ?Sized + FromSetting> { a }

// headwater_connect_data::Named
fn Named_members<T>(a: &Named<T>) { match a { Named { name: b0, value: b1, is_set: b2 } => { let _: *const String = b0; let _: *const T = b1; let _: *const bool = b2; } } }
fn Named_invalid<T>(this: &Named<T>, reason: impl std::fmt::Display) -> ConfigProblem { <Named<T>>::invalid(this, reason) }
fn Named_or_alias<'a, T>(this: &'a Named<T>, alias: &'a Named<T>) -> (&'a Named<T>,) { let returned = (<Named<T>>::or_alias(this, alias),); returned }
fn Named_required_by<'this, T>(this: &'this Named<Option<T>>, cause: impl std::fmt::Display) -> Result<&'this T, ConfigProblem> { <Named<Option<T>>>::required_by(this, cause) }
fn Named_traits<T>(a: Box<Named<T>>) -> Box<impl ?Sized + Send> where T: Send { a }
fn Named_traits_2<T>(a: Box<Named<T>>) -> Box<impl ?Sized + Sync> where T: Sync { a }
fn Named_traits_3<T>(a: Box<Named<T>>) -> Box<impl ?Sized + Unpin> where T: Unpin { a }
fn Named_traits_4<T: Clone>(a: Box<Named<T>>) -> Box<impl ?Sized + Clone> { a }
fn Named_traits_5<T: std::fmt::Debug>(a: Box<Named<T>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn Named_traits_6<T: Default>(a: Box<Named<T>>) -> Box<impl ?Sized + Default> { a }
fn Named_traits_7<T>(a: Box<Named<T>>) -> Box<impl ?Sized + std::ops::Deref<Target = T>> { a }
fn Named_traits_8<T: FromSetting>(a: Box<Named<T>>) -> Box<impl ?Sized + FromSetting> { a }

// headwater_connect_data::RawValue
fn RawValue_members<'a>(a: &RawValue<'a>) { match a { RawValue { name: b0, text: b1, original: b2 } => { let _: *const &'a str = b0; let _: *const &'a str = b1; let _: *const Option<&'a str> = b2; } } }
fn RawValue_invalid(this: &RawValue<'_>, reason: impl std::fmt::Display) -> ConfigProblem { <RawValue<'_>>::invalid(this, reason) }
fn RawValue_traits<'a>(a: Box<RawValue<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy> { a }

// headwater_connect_data::Secret
fn Secret_members(a: &Secret) { match a { Secret { .. } => {  } } }
fn Secret_expose<'this>(this: &'this Secret) -> (&'this str,) { let returned = (<Secret>::expose(this),); returned }
fn Secret_expose_verbatim<'this>(this: &'this Secret) -> (&'this str,) { let returned = (<Secret>::expose_verbatim(this),); returned }
fn Secret_traits(a: Box<Secret>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + FromSetting + std::fmt::Debug> { a }

// headwater_connect_data::Verbatim
fn Verbatim_members(a: &Verbatim) { match a { Verbatim(b0) => { let _: *const String = b0; } } }
fn Verbatim_traits(a: Box<Verbatim>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + FromSetting> { a }

// headwater_connect_data::converters::ALL
fn all() -> &'static [headwater_connect_data::Plugin<dyn Converter>] { headwater_connect_data::converters::ALL }

// headwater_connect_data::converters::CLOUD_EVENTS
fn cloud_events() -> &'static str { CLOUD_EVENTS }

// headwater_connect_data::converters::HEADER
fn header() -> &'static [headwater_connect_data::Plugin<dyn Converter>] { HEADER }

// headwater_connect_data::converters::find
fn find(name: &str) -> Option<&'static headwater_connect_data::Plugin<dyn Converter>> { headwater_connect_data::converters::find(name) }

// headwater_connect_data::converters::find_header
fn find_header(name: &str) -> Option<&'static headwater_connect_data::Plugin<dyn Converter>> { headwater_connect_data::converters::find_header(name) }

// headwater_connect_data::ConnectError
fn ConnectError_members(a: &ConnectError) { match a { ConnectError { .. } => {  } } }
fn ConnectError_new(kind: headwater_connect_data::ErrorKind, message: impl Into<String>) -> ConnectError { <ConnectError>::new(kind, message) }
fn ConnectError_retriable(message: impl Into<String>) -> ConnectError { <ConnectError>::retriable(message) }
fn ConnectError_data(message: impl Into<String>) -> ConnectError { <ConnectError>::data(message) }
fn ConnectError_config(message: impl Into<String>) -> ConnectError { <ConnectError>::config(message) }
fn ConnectError_fatal(message: impl Into<String>) -> ConnectError { <ConnectError>::fatal(message) }
fn ConnectError_from_source(kind: headwater_connect_data::ErrorKind, source: impl std::error::Error + Send + Sync + 'static) -> ConnectError { <ConnectError>::from_source(kind, source) }
fn ConnectError_kind(this: &ConnectError) -> headwater_connect_data::ErrorKind { <ConnectError>::kind(this) }
fn ConnectError_is_retriable(this: &ConnectError) -> bool { <ConnectError>::is_retriable(this) }
fn ConnectError_message<'this>(this: &'this ConnectError) -> (&'this str,) { let returned = (<ConnectError>::message(this),); returned }
fn ConnectError_context(this: ConnectError, context: impl std::fmt::Display) -> ConnectError { <ConnectError>::context(this, context) }
fn ConnectError_with_kind(this: ConnectError, kind: headwater_connect_data::ErrorKind) -> ConnectError { <ConnectError>::with_kind(this, kind) }
fn ConnectError_with_source(this: ConnectError, source: impl std::error::Error + Send + Sync + 'static) -> ConnectError { <ConnectError>::with_source(this, source) }
fn ConnectError_find_source<'this, E: std::error::Error + 'static>(this: &'this ConnectError) -> Option<&'this E> { <ConnectError>::find_source::<E>(this) }
fn ConnectError_java_class(this: &ConnectError) -> (&'static str,) { let returned = (<ConnectError>::java_class(this),); returned }
fn ConnectError_traits(a: Box<ConnectError>) -> Box<impl ?Sized + Send + Sync + Unpin + From<ConfigProblem> + Clone + std::fmt::Display + std::fmt::Debug + PartialEq + Eq + std::error::Error> { a }

// headwater_connect_data::ErrorKind
fn ErrorKind_members(a: &headwater_connect_data::ErrorKind) { match a { headwater_connect_data::ErrorKind::Retriable => {  } headwater_connect_data::ErrorKind::Data => {  } headwater_connect_data::ErrorKind::Config => {  } headwater_connect_data::ErrorKind::Fatal => {  } } }
fn ErrorKind_traits(a: Box<headwater_connect_data::ErrorKind>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::Result
fn Result_alias<T, E>(a: Box<headwater_connect_data::Result<T, E>>) -> Box<Result<T, E>> { a }

// headwater_connect_data::java::parse_literal
fn parse_literal(text: &str) -> SchemaAndValue { headwater_connect_data::java::parse_literal(text) }

// headwater_connect_data::java::decimal_text
fn decimal_text(decimal: &headwater_connect_data::BigDecimal) -> String { headwater_connect_data::java::decimal_text(decimal) }

// headwater_connect_data::java::parse_decimal
fn parse_decimal(text: &str) -> Option<headwater_connect_data::BigDecimal> { headwater_connect_data::java::parse_decimal(text) }

// headwater_connect_data::java::brace_group_numbers
fn brace_group_numbers(replacement: &str) -> String { headwater_connect_data::java::brace_group_numbers(replacement) }

// headwater_connect_data::java::full_match_regex
fn full_match_regex(pattern: &str) -> headwater_connect_data::Result<regex::Regex> { headwater_connect_data::java::full_match_regex(pattern) }

// headwater_connect_data::java::search_regex
fn search_regex(pattern: &str) -> headwater_connect_data::Result<regex::Regex> { headwater_connect_data::java::search_regex(pattern) }

// headwater_connect_data::java::literal_text
fn literal_text(value: &headwater_connect_data::Value) -> String { headwater_connect_data::java::literal_text(value) }

// headwater_connect_data::json::DecimalFormat
fn DecimalFormat_members(a: &DecimalFormat) { match a { DecimalFormat::Base64 => {  } DecimalFormat::Numeric => {  } } }
fn DecimalFormat_NAMES() -> &'static [&'static str] { <DecimalFormat>::NAMES }
fn DecimalFormat_traits(a: Box<DecimalFormat>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + FromSetting + std::fmt::Display> { a }

// headwater_connect_data::json::Options
fn Options_members(a: &headwater_connect_data::json::Options) { match a { headwater_connect_data::json::Options { replace_null_with_default: b0, numeric_decimals: b1 } => { let _: *const bool = b0; let _: *const bool = b1; } } }
fn Options_traits(a: Box<headwater_connect_data::json::Options>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq + Default> { a }

// headwater_connect_data::json::Members
fn Members_members<'a>(a: &Members<'a>) { match a { Members { .. } => {  } } }
fn Members_parse<'a>(text: &'a str) -> headwater_connect_data::Result<Option<Members<'a>>> { <Members<'a>>::parse(text) }
fn Members_get<'a>(this: &Members<'a>, name: &str) -> Option<&'a str> { <Members<'a>>::get(this, name) }
fn Members_typed<'a, T: serde::Deserialize<'a>>(this: &Members<'a>, name: &str) -> Option<T> { <Members<'a>>::typed::<T>(this, name) }
fn Members_iter<'a, 'this>(this: &'this Members<'a>) -> impl std::iter::ExactSizeIterator<Item = (&'this str, &'a str)> { <Members<'a>>::iter(this) }
fn Members_iter_is_send<'a>(this: &Members<'a>) { send(<Members<'a>>::iter(this)) }
fn Members_iter_is_sync<'a>(this: &Members<'a>) { sync(<Members<'a>>::iter(this)) }
fn Members_iter_is_unpin<'a>(this: &Members<'a>) { unpin(<Members<'a>>::iter(this)) }
fn Members_traits<'a>(a: Box<Members<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }
fn Members_traits_2<'de>(a: Box<Members<'de>>) -> Box<impl ?Sized + serde::Deserialize<'de> + serde::de::Visitor<'de, Value = Members<'de>>> { a }

// headwater_connect_data::json::read
fn read(text: &str, schema: Option<&headwater_connect_data::Schema>, options: headwater_connect_data::json::Options) -> headwater_connect_data::Result<headwater_connect_data::Value> { headwater_connect_data::json::read(text, schema, options) }

// headwater_connect_data::json::read_schema
fn read_schema(text: &str, options: headwater_connect_data::json::Options) -> headwater_connect_data::Result<Option<headwater_connect_data::Schema>> { headwater_connect_data::json::read_schema(text, options) }

// headwater_connect_data::json::write_schema
fn write_schema(out: &mut Vec<u8>, schema: Option<&headwater_connect_data::Schema>, options: headwater_connect_data::json::Options) -> headwater_connect_data::Result<()> { headwater_connect_data::json::write_schema(out, schema, options) }

// headwater_connect_data::json::write
fn write(out: &mut Vec<u8>, schema: Option<&headwater_connect_data::Schema>, value: &headwater_connect_data::Value, options: headwater_connect_data::json::Options) -> headwater_connect_data::Result<()> { headwater_connect_data::json::write(out, schema, value, options) }

// headwater_connect_data::json::write_string
fn write_string(out: &mut Vec<u8>, text: &str) { headwater_connect_data::json::write_string(out, text) }

// headwater_connect_data::parsed_by

// headwater_connect_data::Converter
fn Converter_serialize<This: Converter>(this: &mut This, data: &SchemaAndValue, out: &mut Vec<u8>) -> headwater_connect_data::Result<Written> { <This as Converter>::serialize(this, data, out) }
fn Converter_deserialize<This: Converter>(this: &mut This, bytes: Option<&[u8]>) -> headwater_connect_data::Result<SchemaAndValue> { <This as Converter>::deserialize(this, bytes) }
fn Converter_supertraits<This: Converter>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: Converter> Converter for Own<This> where Self: Send { fn serialize(self: &mut Self, data: &SchemaAndValue, out: &mut Vec<u8>) -> headwater_connect_data::Result<Written> { loop {} } fn deserialize(self: &mut Self, bytes: Option<&[u8]>) -> headwater_connect_data::Result<SchemaAndValue> { loop {} } } };
fn Converter_dyn(_: &dyn Converter) {  }

// headwater_connect_data::Plugin
fn Plugin_members<T: ?Sized>(a: &headwater_connect_data::Plugin<T>) { match a { headwater_connect_data::Plugin { class: b0, config_def: b1, .. } => { let _: *const &'static str = b0; let _: *const fn() -> ConfigDef = b1; } } }
fn Plugin_create<T: ?Sized>(this: &headwater_connect_data::Plugin<T>, settings: &headwater_connect_data::Properties) -> headwater_connect_data::Result<Box<T>> { <headwater_connect_data::Plugin<T>>::create(this, settings) }
fn Plugin_traits<T>(a: Box<headwater_connect_data::Plugin<T>>) -> Box<impl ?Sized + Send + Sync + Unpin> where T: ?Sized { a }
fn Plugin_traits_2(a: Box<&'static headwater_connect_data::Plugin<dyn Transform>>) -> Box<impl ?Sized + FromSetting> { a }
fn Plugin_traits_3(a: Box<&'static headwater_connect_data::Plugin<dyn Predicate>>) -> Box<impl ?Sized + FromSetting> { a }

// headwater_connect_data::Predicate
fn Predicate_test<This: Predicate>(this: &This, record: &headwater_connect_data::Record) -> headwater_connect_data::Result<bool> { <This as Predicate>::test(this, record) }
fn Predicate_supertraits<This: Predicate>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: Predicate> Predicate for Own<This> where Self: Send { fn test(self: &Self, record: &headwater_connect_data::Record) -> headwater_connect_data::Result<bool> { loop {} } } };
fn Predicate_dyn(_: &dyn Predicate) {  }
fn Predicate_traits<F: Fn(&headwater_connect_data::Record) -> headwater_connect_data::Result<bool> + Send>(a: Box<F>) -> Box<impl ?Sized + Predicate> { a }

// headwater_connect_data::Transform
fn Transform_apply<This: Transform>(this: &mut This, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>> { <This as Transform>::apply(this, record) }
fn Transform_config_warning<This: Transform>(this: &This) -> Option<String> { <This as Transform>::config_warning(this) }
fn Transform_supertraits<This: Transform>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: Transform> Transform for Own<This> where Self: Send { fn apply(self: &mut Self, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: Transform> Transform for Own<This> where Self: Send { fn apply(self: &mut Self, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>> { loop {} } fn config_warning(self: &Self) -> Option<String> { loop {} } } };
fn Transform_dyn(_: &dyn Transform) {  }

// headwater_connect_data::Written
fn Written_members(a: &Written) { match a { Written::Null => {  } Written::Bytes => {  } } }
fn Written_traits(a: Box<Written>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::predicates::ALL
fn all_2() -> &'static [headwater_connect_data::Plugin<dyn Predicate>] { headwater_connect_data::predicates::ALL }

// headwater_connect_data::predicates::find
fn find_2(name: &str) -> Option<&'static headwater_connect_data::Plugin<dyn Predicate>> { headwater_connect_data::predicates::find(name) }

// headwater_connect_data::Header
fn Header_members(a: &headwater_connect_data::Header) { match a { headwater_connect_data::Header { key: b0, value: b1 } => { let _: *const std::sync::Arc<str> = b0; let _: *const SchemaAndValue = b1; } } }
fn Header_new(key: impl Into<std::sync::Arc<str>>, value: SchemaAndValue) -> headwater_connect_data::Header { <headwater_connect_data::Header>::new(key, value) }
fn Header_traits(a: Box<headwater_connect_data::Header>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq> { a }

// headwater_connect_data::Record
fn Record_members(a: &headwater_connect_data::Record) { match a { headwater_connect_data::Record { topic: b0, partition: b1, offset: b2, timestamp_ms: b3, key: b4, value: b5, headers: b6 } => { let _: *const std::sync::Arc<str> = b0; let _: *const Option<i32> = b1; let _: *const Option<i64> = b2; let _: *const Option<i64> = b3; let _: *const SchemaAndValue = b4; let _: *const SchemaAndValue = b5; let _: *const Vec<headwater_connect_data::Header> = b6; } } }
fn Record_new(topic: impl Into<std::sync::Arc<str>>, key: SchemaAndValue, value: SchemaAndValue) -> headwater_connect_data::Record { <headwater_connect_data::Record>::new(topic, key, value) }
fn Record_is_tombstone(this: &headwater_connect_data::Record) -> bool { <headwater_connect_data::Record>::is_tombstone(this) }
fn Record_header<'this>(this: &'this headwater_connect_data::Record, key: &str) -> Option<&'this SchemaAndValue> { <headwater_connect_data::Record>::header(this, key) }
fn Record_traits(a: Box<headwater_connect_data::Record>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq> { a }

// headwater_connect_data::SchemaAndValue
fn SchemaAndValue_members(a: &SchemaAndValue) { match a { SchemaAndValue { schema: b0, value: b1 } => { let _: *const Option<headwater_connect_data::Schema> = b0; let _: *const headwater_connect_data::Value = b1; } } }
fn SchemaAndValue_NULL() -> SchemaAndValue { <SchemaAndValue>::NULL }
fn SchemaAndValue_new(schema: headwater_connect_data::Schema, value: impl Into<headwater_connect_data::Value>) -> SchemaAndValue { <SchemaAndValue>::new(schema, value) }
fn SchemaAndValue_schemaless(value: impl Into<headwater_connect_data::Value>) -> SchemaAndValue { <SchemaAndValue>::schemaless(value) }
fn SchemaAndValue_string(text: impl Into<std::sync::Arc<str>>) -> SchemaAndValue { <SchemaAndValue>::string(text) }
fn SchemaAndValue_traits(a: Box<SchemaAndValue>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Default + PartialEq + From<Struct>> { a }

// headwater_connect_data::Field
fn Field_members(a: &headwater_connect_data::Field) { match a { headwater_connect_data::Field { name: b0, schema: b1 } => { let _: *const std::sync::Arc<str> = b0; let _: *const headwater_connect_data::Schema = b1; } } }
fn Field_traits(a: Box<headwater_connect_data::Field>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq> { a }

// headwater_connect_data::Logical
fn Logical_members(a: &Logical) { match a { Logical::Decimal { scale: b0 } => { let _: *const i32 = b0; } Logical::Date => {  } Logical::Time => {  } Logical::Timestamp => {  } } }
fn Logical_DECIMAL() -> &'static str { <Logical>::DECIMAL }
fn Logical_DATE() -> &'static str { <Logical>::DATE }
fn Logical_TIME() -> &'static str { <Logical>::TIME }
fn Logical_TIMESTAMP() -> &'static str { <Logical>::TIMESTAMP }
fn Logical_traits(a: Box<Logical>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::Schema
fn Schema_members(a: &headwater_connect_data::Schema) { match a { headwater_connect_data::Schema { .. } => {  } } }
fn Schema_primitive(schema_type: headwater_connect_data::SchemaType, optional: bool) -> headwater_connect_data::Schema { <headwater_connect_data::Schema>::primitive(schema_type, optional) }
fn Schema_required(schema_type: headwater_connect_data::SchemaType) -> headwater_connect_data::Schema { <headwater_connect_data::Schema>::required(schema_type) }
fn Schema_optional(schema_type: headwater_connect_data::SchemaType) -> headwater_connect_data::Schema { <headwater_connect_data::Schema>::optional(schema_type) }
fn Schema_string() -> headwater_connect_data::Schema { <headwater_connect_data::Schema>::string() }
fn Schema_to_builder(this: &headwater_connect_data::Schema) -> SchemaBuilder { <headwater_connect_data::Schema>::to_builder(this) }
fn Schema_is_same(this: &headwater_connect_data::Schema, other: &headwater_connect_data::Schema) -> bool { <headwater_connect_data::Schema>::is_same(this, other) }
fn Schema_schema_type(this: &headwater_connect_data::Schema) -> headwater_connect_data::SchemaType { <headwater_connect_data::Schema>::schema_type(this) }
fn Schema_logical(this: &headwater_connect_data::Schema) -> Option<Logical> { <headwater_connect_data::Schema>::logical(this) }
fn Schema_is_optional(this: &headwater_connect_data::Schema) -> bool { <headwater_connect_data::Schema>::is_optional(this) }
fn Schema_name<'this>(this: &'this headwater_connect_data::Schema) -> Option<&'this str> { <headwater_connect_data::Schema>::name(this) }
fn Schema_version(this: &headwater_connect_data::Schema) -> Option<i32> { <headwater_connect_data::Schema>::version(this) }
fn Schema_doc<'this>(this: &'this headwater_connect_data::Schema) -> Option<&'this str> { <headwater_connect_data::Schema>::doc(this) }
fn Schema_parameters<'this>(this: &'this headwater_connect_data::Schema) -> (&'this [(String, String)],) { let returned = (<headwater_connect_data::Schema>::parameters(this),); returned }
fn Schema_parameter<'this>(this: &'this headwater_connect_data::Schema, key: &str) -> Option<&'this str> { <headwater_connect_data::Schema>::parameter(this, key) }
fn Schema_default_value<'this>(this: &'this headwater_connect_data::Schema) -> Option<&'this headwater_connect_data::Value> { <headwater_connect_data::Schema>::default_value(this) }
fn Schema_fields<'this>(this: &'this headwater_connect_data::Schema) -> (&'this [headwater_connect_data::Field],) { let returned = (<headwater_connect_data::Schema>::fields(this),); returned }
fn Schema_field_index(this: &headwater_connect_data::Schema, name: &str) -> Option<usize> { <headwater_connect_data::Schema>::field_index(this, name) }
fn Schema_field<'this>(this: &'this headwater_connect_data::Schema, name: &str) -> Option<&'this headwater_connect_data::Field> { <headwater_connect_data::Schema>::field(this, name) }
fn Schema_key_schema<'this>(this: &'this headwater_connect_data::Schema) -> Option<&'this headwater_connect_data::Schema> { <headwater_connect_data::Schema>::key_schema(this) }
fn Schema_value_schema<'this>(this: &'this headwater_connect_data::Schema) -> Option<&'this headwater_connect_data::Schema> { <headwater_connect_data::Schema>::value_schema(this) }
fn Schema_traits(a: Box<headwater_connect_data::Schema>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq + std::fmt::Display> { a }

// headwater_connect_data::SchemaBuilder
fn SchemaBuilder_members(a: &SchemaBuilder) { match a { SchemaBuilder { .. } => {  } } }
const fn SchemaBuilder_new(schema_type: headwater_connect_data::SchemaType) -> SchemaBuilder { <SchemaBuilder>::new(schema_type) }
fn SchemaBuilder_structure() -> SchemaBuilder { <SchemaBuilder>::structure() }
fn SchemaBuilder_array(items: headwater_connect_data::Schema) -> SchemaBuilder { <SchemaBuilder>::array(items) }
fn SchemaBuilder_map(keys: headwater_connect_data::Schema, values: headwater_connect_data::Schema) -> SchemaBuilder { <SchemaBuilder>::map(keys, values) }
fn SchemaBuilder_decimal(scale: i32) -> SchemaBuilder { <SchemaBuilder>::decimal(scale) }
fn SchemaBuilder_date() -> SchemaBuilder { <SchemaBuilder>::date() }
fn SchemaBuilder_time() -> SchemaBuilder { <SchemaBuilder>::time() }
fn SchemaBuilder_timestamp() -> SchemaBuilder { <SchemaBuilder>::timestamp() }
fn SchemaBuilder_optional(this: SchemaBuilder) -> SchemaBuilder { <SchemaBuilder>::optional(this) }
fn SchemaBuilder_optional_if(this: SchemaBuilder, optional: bool) -> SchemaBuilder { <SchemaBuilder>::optional_if(this, optional) }
fn SchemaBuilder_name(this: SchemaBuilder, name: impl Into<String>) -> SchemaBuilder { <SchemaBuilder>::name(this, name) }
fn SchemaBuilder_version(this: SchemaBuilder, version: i32) -> SchemaBuilder { <SchemaBuilder>::version(this, version) }
fn SchemaBuilder_doc(this: SchemaBuilder, doc: impl Into<String>) -> SchemaBuilder { <SchemaBuilder>::doc(this, doc) }
fn SchemaBuilder_parameter(this: SchemaBuilder, key: impl Into<String>, value: impl Into<String>) -> SchemaBuilder { <SchemaBuilder>::parameter(this, key, value) }
fn SchemaBuilder_default_value(this: SchemaBuilder, value: impl Into<headwater_connect_data::Value>) -> SchemaBuilder { <SchemaBuilder>::default_value(this, value) }
fn SchemaBuilder_field(this: SchemaBuilder, name: impl Into<std::sync::Arc<str>>, schema: headwater_connect_data::Schema) -> SchemaBuilder { <SchemaBuilder>::field(this, name, schema) }
fn SchemaBuilder_basics_of(this: SchemaBuilder, source: &headwater_connect_data::Schema) -> SchemaBuilder { <SchemaBuilder>::basics_of(this, source) }
fn SchemaBuilder_name_if(this: SchemaBuilder, name: Option<&str>) -> SchemaBuilder { <SchemaBuilder>::name_if(this, name) }
fn SchemaBuilder_fields(this: SchemaBuilder, fields: impl IntoIterator<Item = headwater_connect_data::Field>) -> SchemaBuilder { <SchemaBuilder>::fields(this, fields) }
fn SchemaBuilder_build(this: SchemaBuilder) -> headwater_connect_data::Schema { <SchemaBuilder>::build(this) }
fn SchemaBuilder_try_build(this: SchemaBuilder) -> headwater_connect_data::Result<headwater_connect_data::Schema> { <SchemaBuilder>::try_build(this) }
fn SchemaBuilder_traits(a: Box<SchemaBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + PartialEq> { a }

// headwater_connect_data::SchemaCache
fn SchemaCache_members<T>(a: &SchemaCache<T>) { match a { SchemaCache { .. } => {  } } }
fn SchemaCache_get<'this, T>(this: &'this SchemaCache<T>, schema: &headwater_connect_data::Schema) -> Option<&'this T> { <SchemaCache<T>>::get(this, schema) }
fn SchemaCache_insert<T>(this: &mut SchemaCache<T>, schema: &headwater_connect_data::Schema, derived: T) { <SchemaCache<T>>::insert(this, schema, derived) }
fn SchemaCache_get_or_try_insert<'this, T>(this: &'this mut SchemaCache<T>, schema: &headwater_connect_data::Schema, derive: impl FnOnce() -> headwater_connect_data::Result<T>) -> headwater_connect_data::Result<&'this T> { <SchemaCache<T>>::get_or_try_insert(this, schema, derive) }
fn SchemaCache_traits<T>(a: Box<SchemaCache<T>>) -> Box<impl ?Sized + Send> where T: Send { a }
fn SchemaCache_traits_2<T>(a: Box<SchemaCache<T>>) -> Box<impl ?Sized + Sync> where T: Sync { a }
fn SchemaCache_traits_3<T>(a: Box<SchemaCache<T>>) -> Box<impl ?Sized + Unpin + Default> { a }
fn SchemaCache_traits_4<T: std::fmt::Debug>(a: Box<SchemaCache<T>>) -> Box<impl ?Sized + std::fmt::Debug> { a }

// headwater_connect_data::SchemaType
fn SchemaType_members(a: &headwater_connect_data::SchemaType) { match a { headwater_connect_data::SchemaType::Int8 => {  } headwater_connect_data::SchemaType::Int16 => {  } headwater_connect_data::SchemaType::Int32 => {  } headwater_connect_data::SchemaType::Int64 => {  } headwater_connect_data::SchemaType::Float32 => {  } headwater_connect_data::SchemaType::Float64 => {  } headwater_connect_data::SchemaType::Boolean => {  } headwater_connect_data::SchemaType::String => {  } headwater_connect_data::SchemaType::Bytes => {  } headwater_connect_data::SchemaType::Array => {  } headwater_connect_data::SchemaType::Map => {  } headwater_connect_data::SchemaType::Struct => {  } } }
fn SchemaType_PRIMITIVES() -> [headwater_connect_data::SchemaType; 9] { <headwater_connect_data::SchemaType>::PRIMITIVES }
fn SchemaType_is_primitive(this: headwater_connect_data::SchemaType) -> bool { <headwater_connect_data::SchemaType>::is_primitive(this) }
fn SchemaType_name(this: headwater_connect_data::SchemaType) -> (&'static str,) { let returned = (<headwater_connect_data::SchemaType>::name(this),); returned }
fn SchemaType_traits(a: Box<headwater_connect_data::SchemaType>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_connect_data::settings

// headwater_connect_data::Encoding
fn Encoding_members(a: &Encoding) { match a { Encoding::Json { replace_null_with_default: b0, numeric_decimals: b1 } => { let _: *const bool = b0; let _: *const bool = b1; } Encoding::Avro { replace_null_with_default: b0 } => { let _: *const bool = b0; } _ => {  } } }
fn Encoding_traits(a: Box<Encoding>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::StructTemplate
fn StructTemplate_members(a: &StructTemplate) { match a { StructTemplate { .. } => {  } } }
fn StructTemplate_new(prototype: Struct, variable_fields: &[&str]) -> StructTemplate { <StructTemplate>::new(prototype, variable_fields) }
fn StructTemplate_fill(this: &StructTemplate, variables: Vec<headwater_connect_data::Value>) -> Struct { <StructTemplate>::fill(this, variables) }
fn StructTemplate_traits(a: Box<StructTemplate>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone> { a }

// headwater_connect_data::transforms::ALL
fn all_3() -> &'static [headwater_connect_data::Plugin<dyn Transform>] { headwater_connect_data::transforms::ALL }

// headwater_connect_data::transforms::TransformChain
fn TransformChain_members(a: &TransformChain) { match a { TransformChain { .. } => {  } } }
fn TransformChain_new(properties: &headwater_connect_data::Properties) -> headwater_connect_data::Result<TransformChain> { <TransformChain>::new(properties) }
fn TransformChain_config_def(properties: &headwater_connect_data::Properties) -> ConfigDef { <TransformChain>::config_def(properties) }
fn TransformChain_validate(properties: &headwater_connect_data::Properties) -> Vec<ConfigProblem> { <TransformChain>::validate(properties) }
fn TransformChain_warnings(properties: &headwater_connect_data::Properties) -> Vec<ConfigProblem> { <TransformChain>::warnings(properties) }
fn TransformChain_is_empty(this: &TransformChain) -> bool { <TransformChain>::is_empty(this) }
fn TransformChain_apply(this: &mut TransformChain, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>, (&'static str, ConnectError)> { <TransformChain>::apply(this, record) }
fn TransformChain_traits(a: Box<TransformChain>) -> Box<impl ?Sized + Send + Unpin + Default> { a }

// headwater_connect_data::transforms::Adjustment
fn Adjustment_members(a: &Adjustment) { match a { Adjustment::None => {  } Adjustment::Avro => {  } Adjustment::AvroUnicode => {  } } }
fn Adjustment_NAMES() -> &'static [&'static str] { <Adjustment>::NAMES }
fn Adjustment_schema_name(this: Adjustment, name: &str) -> String { <Adjustment>::schema_name(this, name) }
fn Adjustment_field_name(this: Adjustment, name: &str) -> String { <Adjustment>::field_name(this, name) }
fn Adjustment_traits(a: Box<Adjustment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + Default + FromSetting + std::fmt::Display> { a }

// headwater_connect_data::transforms::find
fn find_3(name: &str) -> Option<&'static headwater_connect_data::Plugin<dyn Transform>> { headwater_connect_data::transforms::find(name) }

// headwater_connect_data::Struct
fn Struct_members(a: &Struct) { match a { Struct { .. } => {  } } }
fn Struct_new(schema: headwater_connect_data::Schema) -> Struct { <Struct>::new(schema) }
fn Struct_from_values(schema: headwater_connect_data::Schema, values: Vec<headwater_connect_data::Value>) -> Struct { <Struct>::from_values(schema, values) }
fn Struct_schema<'this>(this: &'this Struct) -> (&'this headwater_connect_data::Schema,) { let returned = (<Struct>::schema(this),); returned }
fn Struct_has_fields_of(this: &Struct, schema: &headwater_connect_data::Schema) -> bool { <Struct>::has_fields_of(this, schema) }
fn Struct_values<'this>(this: &'this Struct) -> (&'this [headwater_connect_data::Value],) { let returned = (<Struct>::values(this),); returned }
fn Struct_values_mut<'this>(this: &'this mut Struct) -> (&'this mut [headwater_connect_data::Value],) { let returned = (<Struct>::values_mut(this),); returned }
fn Struct_into_values(this: Struct) -> Vec<headwater_connect_data::Value> { <Struct>::into_values(this) }
fn Struct_iter<'this>(this: &'this Struct) -> impl Iterator<Item = (&'this headwater_connect_data::Field, &'this headwater_connect_data::Value)> { <Struct>::iter(this) }
fn Struct_iter_is_send(this: &Struct) { send(<Struct>::iter(this)) }
fn Struct_iter_is_sync(this: &Struct) { sync(<Struct>::iter(this)) }
fn Struct_iter_is_unpin(this: &Struct) { unpin(<Struct>::iter(this)) }
fn Struct_write_fields(this: &Struct, out: &mut Vec<u8>, encoding: Encoding, write_field: impl Fn(&mut Vec<u8>, usize, &headwater_connect_data::Field, &headwater_connect_data::Value) -> headwater_connect_data::Result<()>) -> headwater_connect_data::Result<()> { <Struct>::write_fields(this, out, encoding, write_field) }
fn Struct_get<'this>(this: &'this Struct, name: &str) -> Option<&'this headwater_connect_data::Value> { <Struct>::get(this, name) }
fn Struct_get_or_default<'this>(this: &'this Struct, name: &str) -> Option<&'this headwater_connect_data::Value> { <Struct>::get_or_default(this, name) }
fn Struct_put(this: &mut Struct, name: &str, value: impl Into<headwater_connect_data::Value>) -> headwater_connect_data::Result<()> { <Struct>::put(this, name, value) }
fn Struct_traits(a: Box<Struct>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + PartialEq + std::fmt::Debug> { a }
fn Struct_traits_2(a: Box<SchemaAndValue>) -> Box<impl ?Sized + From<Struct>> { a }
fn Struct_traits_3(a: Box<headwater_connect_data::Value>) -> Box<impl ?Sized + From<Struct>> { a }

// headwater_connect_data::Value
fn Value_members(a: &headwater_connect_data::Value) { match a { headwater_connect_data::Value::Null => {  } headwater_connect_data::Value::Boolean(b0) => { let _: *const bool = b0; } headwater_connect_data::Value::Int8(b0) => { let _: *const i8 = b0; } headwater_connect_data::Value::Int16(b0) => { let _: *const i16 = b0; } headwater_connect_data::Value::Int32(b0) => { let _: *const i32 = b0; } headwater_connect_data::Value::Int64(b0) => { let _: *const i64 = b0; } headwater_connect_data::Value::Float32(b0) => { let _: *const f32 = b0; } headwater_connect_data::Value::Float64(b0) => { let _: *const f64 = b0; } headwater_connect_data::Value::String(b0) => { let _: *const std::sync::Arc<str> = b0; } headwater_connect_data::Value::Bytes(b0) => { let _: *const Vec<u8> = b0; } headwater_connect_data::Value::Decimal(b0) => { let _: *const Box<headwater_connect_data::BigDecimal> = b0; } headwater_connect_data::Value::Date(b0) => { let _: *const i32 = b0; } headwater_connect_data::Value::Time(b0) => { let _: *const i32 = b0; } headwater_connect_data::Value::Timestamp(b0) => { let _: *const i64 = b0; } headwater_connect_data::Value::Array(b0) => { let _: *const Vec<headwater_connect_data::Value> = b0; } headwater_connect_data::Value::Map(b0) => { let _: *const Vec<(headwater_connect_data::Value, headwater_connect_data::Value)> = b0; } headwater_connect_data::Value::Struct(b0) => { let _: *const Struct = b0; } } }
fn Value_map(entries: Vec<(headwater_connect_data::Value, headwater_connect_data::Value)>) -> headwater_connect_data::Value { <headwater_connect_data::Value>::map(entries) }
fn Value_is_null(this: &headwater_connect_data::Value) -> bool { <headwater_connect_data::Value>::is_null(this) }
fn Value_as_str<'this>(this: &'this headwater_connect_data::Value) -> Option<&'this str> { <headwater_connect_data::Value>::as_str(this) }
fn Value_as_bool(this: &headwater_connect_data::Value) -> Option<bool> { <headwater_connect_data::Value>::as_bool(this) }
fn Value_as_i64(this: &headwater_connect_data::Value) -> Option<i64> { <headwater_connect_data::Value>::as_i64(this) }
fn Value_as_struct<'this>(this: &'this headwater_connect_data::Value) -> Option<&'this Struct> { <headwater_connect_data::Value>::as_struct(this) }
fn Value_epoch_ms(this: &headwater_connect_data::Value) -> Option<i64> { <headwater_connect_data::Value>::epoch_ms(this) }
fn Value_get<'this>(this: &'this headwater_connect_data::Value, name: &str) -> Option<&'this headwater_connect_data::Value> { <headwater_connect_data::Value>::get(this, name) }
fn Value_schema_type(this: &headwater_connect_data::Value) -> Option<headwater_connect_data::SchemaType> { <headwater_connect_data::Value>::schema_type(this) }
fn Value_type_name(this: &headwater_connect_data::Value) -> (&'static str,) { let returned = (<headwater_connect_data::Value>::type_name(this),); returned }
fn Value_has_type_of(this: &headwater_connect_data::Value, schema: &headwater_connect_data::Schema) -> bool { <headwater_connect_data::Value>::has_type_of(this, schema) }
fn Value_validate(this: &headwater_connect_data::Value, schema: &headwater_connect_data::Schema) -> headwater_connect_data::Result<()> { <headwater_connect_data::Value>::validate(this, schema) }
fn Value_or_default<'a>(this: &'a headwater_connect_data::Value, schema: &'a headwater_connect_data::Schema) -> (&'a headwater_connect_data::Value,) { let returned = (<headwater_connect_data::Value>::or_default(this, schema),); returned }
fn Value_mismatch(this: &headwater_connect_data::Value, schema: &headwater_connect_data::Schema) -> ConnectError { <headwater_connect_data::Value>::mismatch(this, schema) }
fn Value_traits(a: Box<headwater_connect_data::Value>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Display + std::fmt::Debug + Clone + Default + PartialEq + From<bool> + From<i8> + From<i16> + From<i32> + From<i64> + From<f32> + From<f64> + for<'any> From<&'any str> + From<String> + From<std::sync::Arc<str>> + From<Vec<u8>> + for<'any> From<&'any [u8]> + From<headwater_connect_data::BigDecimal> + From<Vec<headwater_connect_data::Value>> + From<Struct>> { a }
fn Value_traits_2<T: Into<headwater_connect_data::Value>>(a: Box<headwater_connect_data::Value>) -> Box<impl ?Sized + From<Option<T>>> { a }

// headwater_connect_data::decimal_from_bytes
fn decimal_from_bytes(bytes: &[u8], scale: i32) -> headwater_connect_data::BigDecimal { headwater_connect_data::decimal_from_bytes(bytes, scale) }

// headwater_connect_data::decimal_to_bytes
fn decimal_to_bytes(decimal: &headwater_connect_data::BigDecimal) -> Vec<u8> { headwater_connect_data::decimal_to_bytes(decimal) }
