//! Types in column lists and in CAST.

use sqlparser::tokenizer::Token;

use super::cursor::Cursor;
use crate::error::{Error, Result};
use crate::limits::{MAX_PRECISION, MAX_TYPE_DEPTH};
use crate::types::{Field, PostgresType, Type};

const SIMPLE: [(&str, Type); 11] = [
    ("BOOLEAN", Type::Boolean),
    ("INT", Type::Integer),
    ("INTEGER", Type::Integer),
    ("BIGINT", Type::BigInt),
    ("DOUBLE", Type::Double),
    ("STRING", Type::String),
    ("VARCHAR", Type::String),
    ("BYTES", Type::Bytes),
    ("DATE", Type::Date),
    ("TIME", Type::Time),
    ("TIMESTAMP", Type::Timestamp),
];

/// The names that other databases have for the same types. A custom type takes precedence.
const SYNONYMS: [(&str, Type); 5] = [
    ("TEXT", Type::String),
    ("FLOAT", Type::Double),
    ("REAL", Type::Double),
    ("SMALLINT", Type::Integer),
    ("BOOL", Type::Boolean),
];

/// Type names whose meaning differs among databases, with their usual equivalents here.
const FOREIGN: [(&str, &str); 2] = [("CHAR", "STRING"), ("LONG", "BIGINT")];

impl Cursor<'_, '_> {
    pub(super) fn data_type(&mut self) -> Result<Type> {
        self.type_at(0)
    }

    /// Parses the type of a CAST, which can also be NUMERIC without a precision, TIMESTAMPTZ, REAL
    /// or SMALLINT.
    pub(super) fn cast_type(&mut self) -> Result<Type> {
        if *self.peek(1) != Token::LParen && self.take_synonym("NUMERIC") {
            return Ok(Type::ANY_NUMERIC);
        } else if self.take_synonym("TIMESTAMPTZ") || self.take("TIMESTAMP WITH TIME ZONE") {
            return Ok(Type::Postgres(PostgresType::TimestampTz));
        } else if self.take_synonym("REAL") {
            return Ok(Type::Postgres(PostgresType::Real));
        } else if self.take_synonym("SMALLINT") {
            return Ok(Type::SMALLINT);
        }
        self.data_type()
    }

    fn take_synonym(&mut self, name: &str) -> bool {
        !self.dialect.types.contains_key(name) && self.take(name)
    }

    fn type_at(&mut self, depth: usize) -> Result<Type> {
        let position = self.position();
        if depth > MAX_TYPE_DEPTH {
            return Err(Error::at(
                position,
                format!("A type can have at most {MAX_TYPE_DEPTH} levels."),
            ));
        }

        let ty = if self.take("DOUBLE PRECISION") {
            Type::Double
        } else if let Some((_, ty)) = SYNONYMS.iter().find(|(name, _)| self.take_synonym(name)) {
            ty.clone()
        } else if let Some((name, ty)) = SIMPLE.iter().find(|(name, _)| self.take(name)) {
            // Accept the type `VARCHAR(STRING)`, because DESCRIBE prints it that way.
            if *name == "VARCHAR" && self.take_token(&Token::LParen) {
                self.expect("STRING").map_err(|error| Error {
                    message: "VARCHAR has no length.".to_owned(),
                    ..error
                })?;
                self.expect_token(&Token::RParen)?;
            }
            ty.clone()
        } else if self.take("DECIMAL") || self.take_synonym("NUMERIC") {
            match self.parenthesized(Self::number::<u32>).as_deref() {
                Ok(&[precision @ 1..=MAX_PRECISION]) => Type::Decimal { precision, scale: 0 },
                Ok(&[precision @ 1..=MAX_PRECISION, scale]) if scale <= precision => {
                    Type::Decimal { precision, scale }
                }
                _ => {
                    let rule = format!(
                        "a precision from 1 to {MAX_PRECISION} and a scale of at most that"
                    );
                    return Err(Error::at(
                        position,
                        format!("DECIMAL needs {rule}, as in DECIMAL(10, 2)."),
                    ));
                }
            }
        } else if self.take("ARRAY") {
            self.expect_token(&Token::Lt)?;
            let item = self.type_at(depth + 1)?;
            self.expect_token(&Token::Gt).map(|()| Type::array(item))?
        } else if self.take("MAP") {
            self.expect_token(&Token::Lt)?;
            let key = self.type_at(depth + 1)?;
            self.expect_token(&Token::Comma)?;
            let value = self.type_at(depth + 1)?;
            self.expect_token(&Token::Gt).map(|()| Type::map(key, value))?
        } else if self.take("STRUCT") {
            self.struct_type(depth)?
        } else {
            self.named_type()?
        };

        ty.check_size().map_err(|error| error.or_at(position))?;
        Ok(ty)
    }

    fn struct_type(&mut self, depth: usize) -> Result<Type> {
        let position = self.position();
        let mut fields = Vec::<Field>::new();
        if self.take_token(&Token::Neq) {
            return Ok(Type::Struct(fields));
        }
        self.expect_token(&Token::Lt)?;
        self.list_until(&Token::Gt, |cursor| {
            let name = cursor.any_name()?;
            if fields.iter().any(|field| field.name == name.text) {
                return Err(Error::at(
                    name.position,
                    format!("The struct has two fields named {}.", name.text),
                ));
            }
            fields.push(Field::new(name.text, cursor.type_at(depth + 1)?));
            // A custom type can be large, so the struct's total size is checked while fields are
            // added.
            if fields.len().is_power_of_two() {
                let ty = Type::Struct(fields.clone());
                ty.check_size().map_err(|error| error.or_at(position))?;
            }
            Ok(())
        })?;
        Ok(Type::Struct(fields))
    }

    fn named_type(&mut self) -> Result<Type> {
        let known =
            SIMPLE.iter().map(|(name, _)| *name).chain(["DECIMAL", "ARRAY", "MAP", "STRUCT"]);
        let dialect = self.dialect;
        let known: Vec<&str> = known.chain(dialect.types.keys().map(String::as_str)).collect();
        let name = match self.peek(0) {
            Token::Word(word) if word.quote_style.is_none() => word.value.to_uppercase(),
            Token::Word(word) => word.value.clone(),
            _ => String::new(),
        };
        match (dialect.types.get(&name), FOREIGN.iter().find(|(foreign, _)| *foreign == name)) {
            (Some(ty), _) => {
                self.advance();
                Ok(ty.clone())
            }
            (None, Some((_, ours))) => {
                Err(Error::at(self.position(), format!("There is no type {name}. Use {ours}.")))
            }
            (None, None) => Err(self.expected_among("a type", &known)),
        }
    }
}
