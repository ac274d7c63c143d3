//! Typed settings. One declaration yields a struct, its [`ConfigDef`] and its parser.

use super::values::{FromSetting, RawValue};
use super::{Config, ConfigDef, ConfigProblem, Properties, Setting, SettingType, Support};

/// Declares a struct of settings. Its function `declaration` returns the definitions and the
/// parser.
///
/// ```
/// use std::time::Duration;
///
/// use headwater_connect_data::{Secret, settings};
///
/// settings! {
///     struct ServerConfig(default_port: u16) {
///         .group("Connection");
///         /// The server's port.
///         port: u16 = int("port").default(default_port).between(1, 65_535);
///         /// The time limit of a request.
///         timeout: Duration = long("timeout.ms").default(500).at_least(1);
///         /// The user's password.
///         password: Option<Secret> = password("password");
///         .ignore(&["pool.*"]);
///     }
/// }
///
/// let config = ServerConfig::declaration(80).parse(&[].into()).unwrap();
/// assert_eq!((config.port, config.timeout.as_millis()), (80, 500));
/// ```
///
/// - A field's comment is the text that users see, and its type implements [`FromSetting`].
/// - After `=` is a [`Setting`], made by a function of [`declare`], or the [`Declaration`] of a
///   nested struct.
/// - A setting with `*` in its name has the type [`Properties`]: the settings that start with the
///   text before the `*`, without it.
/// - A line that starts with a dot calls that method of the [`ConfigDef`].
/// - The optional parameters after the struct's name become those of `declaration`.
#[macro_export]
macro_rules! settings {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident $(($($parameter:ident: $parameter_type:ty),*))? {
            $(.$first_method:ident($($first_argument:tt)*);)*
            $(
                $(#[doc = $doc:literal])*
                $field:ident: $field_type:ty = $source:expr;
                $(.$method:ident($($argument:tt)*);)*
            )+
        }
    ) => {
        $(#[$attribute])*
        $visibility struct $name {
            $($(#[doc = $doc])* pub $field: $field_type,)+
        }

        impl $name {
            /// Returns the definitions of this configuration's settings, together with a function
            /// that parses their values.
            $visibility fn declaration($($($parameter: $parameter_type),*)?) -> $crate::Declaration<Self> {
                use $crate::declare::*;
                let mut definition = $crate::ConfigDef::new()$(.$first_method($($first_argument)*))*;
                let ($($field,)+) = ($({
                    let reader = FieldSource::<$field_type>::add_to($source, &mut definition, concat!($($doc),*));
                    $(definition = definition.$method($($argument)*);)*
                    reader
                },)+);
                $crate::Declaration::new(definition, move |config, prefix| {
                    Ok(Self { $($field: $field(config, prefix)?,)+ })
                })
            }
        }
    };
}

/// A function that reads a value from validated settings. Its second argument is the prefix of the
/// setting names to read.
type Reader<T> = Box<dyn Fn(&Config, &str) -> Result<T, ConfigProblem> + Send + Sync>;

/// The definitions of some settings, and the parser that makes a `T` of their values.
#[must_use]
pub struct Declaration<T> {
    definition: ConfigDef,
    reader: Reader<T>,
}

impl<T: 'static> Declaration<T> {
    /// Creates a settings declaration from its `definition` and a `reader` function, which builds
    /// the typed struct from the validated settings and their name prefix. [`crate::settings!`]
    /// generates the reader.
    pub fn new(
        definition: ConfigDef,
        reader: impl Fn(&Config, &str) -> Result<T, ConfigProblem> + Send + Sync + 'static,
    ) -> Self {
        Self { definition, reader: Box::new(reader) }
    }

    /// The same settings, with `prefix` before their names.
    pub fn prefixed(self, prefix: impl Into<String>) -> Self {
        let prefix = prefix.into();
        let definition = ConfigDef::new().embed(&prefix, self.definition);
        Self::new(definition, move |config, outer| {
            (self.reader)(config, &format!("{outer}{prefix}"))
        })
    }

    /// Includes these settings only if `is_defined` is true. Use it when several connector classes
    /// share a configuration, but only some of them have these settings.
    pub fn only_if(self, is_defined: bool) -> Declaration<Option<T>> {
        match is_defined {
            true => Declaration::new(self.definition, move |config, prefix| {
                (self.reader)(config, prefix).map(Some)
            }),
            false => Declaration::new(ConfigDef::new(), |_, _| Ok(None)),
        }
    }

    /// Returns a declaration of the same settings that applies `convert` to the parsed result.
    pub fn map<U: 'static>(self, convert: fn(T) -> U) -> Declaration<U> {
        Declaration::new(self.definition, move |config, prefix| {
            (self.reader)(config, prefix).map(convert)
        })
    }

    pub fn config_def(self) -> ConfigDef {
        self.definition
    }

    /// Parses the settings. An error is attributed to the first invalid setting, and its message
    /// lists all validation failures.
    pub fn parse(&self, properties: &Properties) -> Result<T, ConfigProblem> {
        self.read(&self.definition.check(properties)?)
    }

    /// Converts `config` to the typed settings. It must have been parsed by a [`ConfigDef`] that
    /// includes this declaration's setting definitions.
    pub fn read(&self, config: &Config) -> Result<T, ConfigProblem> {
        (self.reader)(config, "")
    }
}

/// The names that are in scope inside [`crate::settings!`].
pub mod declare {
    use super::*;

    macro_rules! constructors {
        ($($function:ident),*) => {$(
            pub fn $function(name: impl Into<String>) -> Setting {
                Setting::$function(name)
            }
        )*};
    }

    constructors!(boolean, string, short, int, long, list, class, password);

    /// A setting that is read but not defined here: one of the worker's, or one that only task
    /// configurations have.
    pub fn external<T: FromSetting + 'static>(name: &'static str) -> Declaration<T> {
        Declaration::new(ConfigDef::new(), move |config, _| {
            let original = config.originals().get(name).map(String::as_str);
            T::parse(RawValue { name, text: original.unwrap_or_default().trim(), original })
        })
    }

    /// All settings as the user wrote them, to pass on to a client or a driver.
    pub fn originals() -> Declaration<Properties> {
        Declaration::new(ConfigDef::new(), |config, _| Ok(config.originals().clone()))
    }

    /// The right-hand side of a `settings!` field of type `T`: a setting or a nested declaration.
    pub trait FieldSource<T> {
        fn add_to(self, definition: &mut ConfigDef, doc: &str) -> Reader<T>;
    }

    impl<T> FieldSource<T> for Declaration<T> {
        fn add_to(self, definition: &mut ConfigDef, _: &str) -> Reader<T> {
            *definition = std::mem::take(definition).embed("", self.definition);
            self.reader
        }
    }

    impl<T: FromSetting> FieldSource<T> for Setting {
        fn add_to(mut self, definition: &mut ConfigDef, doc: &str) -> Reader<T> {
            self.validator = self.validator.or(T::VALIDATOR);
            debug_assert!(
                fits::<T>(&self),
                "the type of the field does not fit the setting {}",
                self.name
            );
            let name = add_setting(definition, self, doc);
            Box::new(move |config, prefix| T::parse(raw_value(config, &[prefix, &name].concat())))
        }
    }

    impl FieldSource<Properties> for Setting {
        fn add_to(self, definition: &mut ConfigDef, doc: &str) -> Reader<Properties> {
            let mut start = add_setting(definition, self, doc);
            start
                .truncate(start.find('*').expect("only a name with a wildcard has several values"));
            Box::new(move |config, prefix| Ok(config.with_prefix(&[prefix, &start].concat())))
        }
    }
}

/// Adds a setting to `definition` and returns its name. `doc`, the doc comment of the struct field
/// that declares the setting, becomes its documentation.
fn add_setting(definition: &mut ConfigDef, setting: Setting, doc: &str) -> String {
    let name = setting.name.clone();
    let setting = if doc.is_empty() { setting } else { setting.doc(doc.trim()) };
    *definition = std::mem::take(definition).define(setting);
    name
}

fn raw_value<'a>(config: &'a Config, name: &'a str) -> RawValue<'a> {
    RawValue {
        name,
        text: config.string(name),
        original: config.originals().get(name).map(String::as_str),
    }
}

/// Whether the Rust type `T` can hold the setting. It must parse every allowed value and the
/// default, and it must be a secret type if the setting is a password.
fn fits<T: FromSetting>(setting: &Setting) -> bool {
    let unset = (!setting.required).then(|| setting.default.as_deref().unwrap_or_default());
    let mut values = setting.recommended_values().iter().copied().chain(unset);
    setting.support == Support::Obeyed
        && (T::IS_SECRET || setting.setting_type != SettingType::Password)
        && values
            .all(|text| T::parse(RawValue { name: &setting.name, text, original: None }).is_ok())
}
