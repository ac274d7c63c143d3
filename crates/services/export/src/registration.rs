//! Finds or registers exported schemas in the target's registry.

use std::collections::{BTreeMap, BTreeSet};

use headwater_import::{SchemaDefinition, Schemas};
use headwater_serdes::{Reference, Registration, RegistryClient, SchemaId, SchemaText, SchemaType};

use crate::subject::split_context;
use crate::{ErrorKind, MAX_REFERENCE_DEPTH, Notice};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Reports what an import would refuse or register, without changing the registry.
    Check,
    Register,
}

/// A schema's place in the target; `None` if only a check has run, and it is not registered yet.
type Placed = Option<(Registration, i32)>;

pub(crate) struct Registrar {
    registry: RegistryClient,
    mode: Mode,
    /// The target's subjects, with their contexts. They are listed when the first is needed.
    subjects: Option<BTreeSet<String>>,
    /// By subject and label.
    placed: BTreeMap<(String, String), Placed>,
    pub notices: Vec<Notice>,
}

impl Registrar {
    pub fn new(registry: RegistryClient, mode: Mode) -> Self {
        Self { registry, mode, subjects: None, placed: BTreeMap::new(), notices: Vec::new() }
    }

    /// The target's subject with this name, in whichever context has it. A second one in the
    /// default context would change what the ids of the topic's existing records mean.
    pub async fn existing_subject(&mut self, name: &str) -> Result<Option<String>, ErrorKind> {
        if self.subjects.is_none() {
            self.subjects = Some(self.registry.subjects().await?.into_iter().collect());
        }
        let named = self.subjects.iter().flatten().filter(|it| split_context(it).1 == name);
        Ok(named.min_by_key(|it| it.len()).cloned())
    }

    /// The ids of an exported schema under the subject `name`.
    pub async fn register(
        &mut self,
        name: &str,
        definition: &SchemaDefinition,
        schemas: &Schemas,
    ) -> Result<Option<Registration>, ErrorKind> {
        let subject = self.existing_subject(name).await?.unwrap_or_else(|| name.to_owned());
        let placed = self.place(&subject, definition, schemas, 0).await?;
        Ok(placed.map(|(registration, _)| registration))
    }

    /// Gives a copy within one registry its own subject, so that the schema outlives the subject
    /// of the original. The records keep their id, and are readable even if this fails.
    pub async fn share(
        &mut self,
        name: &str,
        id: SchemaId,
        definition: &SchemaDefinition,
        schemas: &Schemas,
    ) {
        let earlier_notices = self.notices.len();
        let outcome = async {
            let is_new = self.notices.contains(&Notice::NewSubject(name.to_owned()));
            if !is_new && self.existing_subject(name).await?.is_some() {
                return Ok(None);
            }

            // In another context, the same schema would get another id.
            let owners = match id {
                SchemaId::Id(id) => self.registry.usages(name, id).await?,
                SchemaId::Guid(_) => Vec::new(),
            };
            let context = owners.first().map_or("", |(owner, _)| split_context(owner).0);
            self.place(&format!("{context}{name}"), definition, schemas, 0).await
        };

        if let Err(error) = outcome.await {
            self.notices.truncate(earlier_notices);
            // A user who may only write could do nothing about it.
            if !error.is_denied() {
                self.notices.push(Notice::NotShared { subject: name.to_owned(), id });
            }
        }
    }

    async fn place(
        &mut self,
        subject: &str,
        definition: &SchemaDefinition,
        schemas: &Schemas,
        depth: usize,
    ) -> Result<Placed, ErrorKind> {
        if depth > MAX_REFERENCE_DEPTH {
            return Err(ErrorKind::ReferencesTooDeep);
        }

        if self.subjects.get_or_insert_default().insert(subject.to_owned()) {
            self.notices.push(Notice::NewSubject(subject.to_owned()));
            for version in schemas.versions(&definition.subject) {
                match self.place_version(subject, version, schemas, depth).await {
                    // The source may have had a laxer compatibility level. A record that needs
                    // this version is refused.
                    Ok(_) | Err(ErrorKind::Incompatible { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
        }

        self.place_version(subject, definition, schemas, depth).await
    }

    async fn place_version(
        &mut self,
        subject: &str,
        definition: &SchemaDefinition,
        schemas: &Schemas,
        depth: usize,
    ) -> Result<Placed, ErrorKind> {
        let key = (subject.to_owned(), definition.label.clone());
        if let Some(placed) = self.placed.get(&key) {
            return Ok(*placed);
        }

        let placed = match Box::pin(self.text(subject, definition, schemas, depth)).await? {
            Some(text) => self.find_or_add(subject, &text).await?,
            None => None,
        };

        let is_added = placed.is_none_or(|(_, is_added)| is_added);
        let is_announced = self.notices.iter().any(
            |it| matches!(it, Notice::NewSubject(it) | Notice::NewLatestVersion(it) if it == subject),
        );
        if is_added && !is_announced {
            self.notices.push(Notice::NewLatestVersion(subject.to_owned()));
        }

        let placed = placed.map(|(place, _)| place);
        self.placed.insert(key, placed);
        Ok(placed)
    }

    /// The schema with references to the target's versions; `None` if one is not registered yet.
    async fn text(
        &mut self,
        owner: &str,
        definition: &SchemaDefinition,
        schemas: &Schemas,
        depth: usize,
    ) -> Result<Option<SchemaText>, ErrorKind> {
        let format = SchemaType::from_name(&definition.schema_type)
            .ok_or_else(|| ErrorKind::UnknownSchemaType(definition.schema_type.clone()))?;

        let mut references = Vec::new();
        for reference in &definition.references {
            let referenced = schemas.get(&reference.label).expect("references resolve");
            let subject = format!("{}{}", split_context(owner).0, referenced.subject);
            let placed = self.place(&subject, referenced, schemas, depth + 1).await?;
            references.push(placed.map(|(_, version)| Reference {
                name: reference.name.clone(),
                subject: referenced.subject.clone(),
                version,
            }));
        }

        let references: Option<Vec<_>> = references.into_iter().collect();
        Ok(references.map(|references| SchemaText {
            format,
            text: definition.schema.clone(),
            references,
        }))
    }

    /// Also returns whether the schema has been added.
    async fn find_or_add(
        &self,
        subject: &str,
        schema: &SchemaText,
    ) -> Result<Option<((Registration, i32), bool)>, ErrorKind> {
        let incompatible = |reason| ErrorKind::Incompatible { subject: subject.to_owned(), reason };

        match self.registry.lookup(subject, schema, false).await {
            Ok(found) => return Ok(Some(((found.registration, found.version), false))),
            Err(error) if error.is_not_found() => {}
            Err(error) => return Err(error.into()),
        }

        if self.mode == Mode::Check {
            return match self.registry.check(subject, schema, false).await {
                Ok(reasons) if !reasons.is_empty() => Err(incompatible(reasons.join(" "))),
                Err(error) if !error.is_not_found() => Err(error.into()),
                _ => Ok(None),
            };
        }

        match self.registry.register(subject, schema, false).await {
            Err(error) if error.is_incompatible() => return Err(incompatible(error.to_string())),
            outcome => outcome?,
        };
        let added = self.registry.lookup(subject, schema, false).await?;
        Ok(Some(((added.registration, added.version), true)))
    }
}
