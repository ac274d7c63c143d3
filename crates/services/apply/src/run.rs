//! One run: it plans, writes, and plans again until nothing is left.
//!
//! Planning again is the only way in which a run deals with a simultaneous one, with a broker whose
//! metadata is behind, and with a write whose response was lost.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use headwater_base::backoff::Delays;
use headwater_base::config::delete_protection;
use headwater_client::admin::{AclResourceType, ResourceType};
use headwater_definition::plan::{
    Action, Change, LiveTopics, LiveUsers, Options, Plan, TopicState,
};
use headwater_definition::{Authentication, Definition, Problem};
use headwater_operations::passwords;
use headwater_platform::definition::{Scripts, TopicSize};

use crate::refusal::{Refusal, attempt};
use crate::secrets::PasswordFile;
use crate::topics::{looks_owned, overrides};
use crate::users::user_name;
use crate::{Cluster, Error, Result};

const FIRST_DELAY: Duration = Duration::from_millis(50);
const MAX_DELAY: Duration = Duration::from_secs(2);
/// How often the same plan is tried if it fails, and if it succeeds without an effect. The second
/// takes about 20 seconds, for which a broker's metadata may be behind.
const MAX_FAILURES: u32 = 4;
const MAX_REPETITIONS: u32 = 15;

const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";

pub struct Run<'a> {
    pub cluster: &'a Cluster,
    pub definition: Definition,
    pub options: Options,
    /// The directory with the users' passwords.
    pub secrets: Option<PathBuf>,
    /// The variables of the SQL scripts.
    pub variables: BTreeMap<String, String>,
    /// Nothing will be written, so the passwords are not needed.
    pub only_checks: bool,
}

impl Run<'_> {
    /// Leaves out what a small cluster for tests cannot have.
    pub async fn fit_to_test_cluster(&mut self) -> Result<()> {
        let brokers = self.cluster.broker_ids().await?.len();
        self.definition.limit_replicas(i16::try_from(brokers).unwrap_or(i16::MAX));

        let has_no_acls = !self.definition.users.is_empty() && self.cluster.acls().await?.is_none();
        for user in self.definition.users.values_mut() {
            if has_no_acls {
                user.acls.clear();
            }
            if self.secrets.is_none() && user.authentication != Authentication::External {
                user.authentication = Authentication::Unmanaged;
            }
        }
        Ok(())
    }

    /// Reads the cluster, compares it with the definition, and validates the changes.
    pub async fn plan(&self) -> Result<Plan> {
        let (cluster, definition, options) = (self.cluster, &self.definition, &self.options);
        let needs_owners = !definition.topics.is_empty() || !definition.subjects.is_empty();
        let owned = if needs_owners { cluster.owned_topics().await } else { None };

        let (mut plan, topics) = self.plan_topics_and_users(owned.as_ref()).await?;
        plan.notes.splice(..0, definition.notes.iter().cloned());
        self.plan_groups(&mut plan).await?;
        if !definition.subjects.is_empty() {
            cluster
                .registry()?
                .plan(definition, &owned.unwrap_or_default(), options, &mut plan)
                .await?;
        }
        if !definition.connectors.is_empty() {
            cluster.worker()?.plan(definition, options, &mut plan).await?;
        }

        let mut sizes = self.validate(&mut plan).await?;
        if !definition.scripts.is_empty() {
            let mut subjects = BTreeSet::new();
            for change in &plan.changes {
                match (&change.action, topics.states.get(&change.name)) {
                    (Action::RegisterSchema, _) => drop(subjects.insert(change.name.clone())),
                    (&Action::AddPartitions(partitions), Some(TopicState::Present(topic))) => {
                        let replicas = topic.replicas.first().copied().unwrap_or(1);
                        sizes.insert(change.name.clone(), TopicSize { partitions, replicas });
                    }
                    _ => {}
                }
            }
            let scripts = Scripts { topics: sizes, subjects, ..self.scripts() };
            cluster.sql()?.plan(definition, &scripts, &mut plan).await?;
        }

        plan.sort();
        plan.blockers.sort();
        plan.blockers.dedup();
        Ok(plan)
    }

    /// A warning if only some brokers enforce the delete protection that the files declare.
    pub async fn unenforced_protection(&self) -> Option<Problem> {
        let protected = self.definition.topics.iter().filter(|(_, topic)| {
            let setting = topic.settings.get(delete_protection::SETTING);
            delete_protection::is_enabled(setting.map(|it| it.value.as_str()))
        });
        let (names, places): (Vec<_>, Vec<_>) =
            protected.map(|(name, topic)| (name.clone(), &topic.place)).unzip();
        let place = places.first()?;

        let Cluster { admin, runtime, .. } = self.cluster;
        let warning =
            headwater_operations::delete_protection::warning(admin, runtime, &names, false);
        Some(place.problem(warning.await?))
    }

    fn scripts(&self) -> Scripts {
        Scripts {
            scripts: self.definition.scripts.iter().map(|it| it.text.clone()).collect(),
            variables: self.variables.clone(),
            ..Scripts::default()
        }
    }

    async fn plan_topics_and_users(
        &self,
        owned: Option<&BTreeSet<String>>,
    ) -> Result<(Plan, LiveTopics)> {
        let (cluster, definition) = (self.cluster, &self.definition);
        let compare = |topics: &LiveTopics, users: &LiveUsers| {
            let mut plan = Plan::default();
            plan.compare_users(&definition.users, users, &self.options);
            plan.compare_topics(&definition.topics, topics, &self.options);
            plan
        };

        let names = Vec::from_iter(definition.topics.keys().cloned());
        let mut topics =
            LiveTopics { states: cluster.read_topics(&names).await?, defaults: Vec::new() };
        for name in owned.into_iter().flatten() {
            topics.states.entry(name.clone()).and_modify(|state| {
                let value = match state {
                    TopicState::Present(topic) => topic.values.get(delete_protection::SETTING),
                    _ => None,
                };
                let is_protected = delete_protection::is_enabled(value.map(String::as_str));
                *state = TopicState::Owned { is_protected };
            });
        }
        let mut users = cluster.read_users(definition).await?;

        let draft = compare(&topics, &users);
        if draft.changes.is_empty() && draft.blockers.is_empty() {
            return Ok((draft, topics));
        }

        let is_altered =
            |it: &&Change| matches!(it.action, Action::AlterTopic(_) | Action::AddPartitions(_));
        let altered =
            BTreeSet::from_iter(draft.changes.iter().filter(is_altered).map(|it| &*it.name));
        let brokers = cluster.broker_settings().await?;
        if !altered.is_empty() {
            cluster.read_details(&mut topics, &altered, &brokers).await?;
        }
        if !draft.blockers.is_empty() {
            cluster.settle_replicas(&mut topics.states).await;
        }

        for (name, state) in
            topics.states.iter_mut().filter(|it| owned.is_none() && altered.contains(&**it.0))
        {
            if matches!(state, TopicState::Present(topic) if looks_owned(topic)) {
                *state = TopicState::Refused(format!(
                    "The topic {name} has the settings of a source's table or a view, and no SQL \
                     service has told whether it is one. Name the service with --sql-url."
                ));
            }
        }

        // A broker lists the setting only if it has it, and hides its value.
        users.may_allow_everyone = brokers.is_none_or(|brokers| {
            let mut settings = brokers.iter().flatten();
            settings.any(|it| {
                it.name == "allow.everyone.if.no.acl.found" && it.value.as_deref() != Some("false")
            })
        });
        Ok((compare(&topics, &users), topics))
    }

    async fn plan_groups(&self, plan: &mut Plan) -> Result<()> {
        let names = Vec::from_iter(self.definition.groups.keys().cloned());

        for (name, entries) in self.cluster.describe_settings(ResourceType::Group, &names).await {
            let group = &self.definition.groups[&name];
            match ((self.cluster.conventions.owner_of)(AclResourceType::Group, &name), entries) {
                (Some(owner), _) => {
                    plan.block(&group.place, format!("The group {name} belongs to {owner}."))
                }
                (None, Ok(entries)) => {
                    plan.compare_group(&name, group, &overrides(&entries), &self.options)
                }
                (None, Err(error)) => {
                    plan.block(
                        &group.place,
                        format!("Cannot read the settings of the group {name}: {error}"),
                    );
                }
            }
        }

        // The controller accepts a dead-letter topic only after that topic's own change.
        let altered = plan.changes.iter().filter(|it| matches!(it.action, Action::AlterTopic(_)));
        let altered = BTreeSet::from_iter(altered.map(|it| it.name.clone()));
        for change in &mut plan.changes {
            if let Action::AlterGroup(edits) = &change.action
                && let Some(Some(topic)) = edits.get(DEAD_LETTER_TOPIC)
            {
                change.is_unchecked = altered.contains(topic.trim());
            }
        }
        Ok(())
    }

    /// Adds the refusals that the changes would get as blockers. Returns the sizes of new topics.
    async fn validate(&self, plan: &mut Plan) -> Result<BTreeMap<String, TopicSize>> {
        let (cluster, definition) = (self.cluster, &self.definition);
        let all = plan.changes.clone();
        let changes = Vec::from_iter(all.iter().filter(|change| !change.is_unchecked));

        // A check in CI often has only the rights to read. It then finds drift, but not refusals.
        let topics = cluster.write_topics(definition, &changes, true).await?;
        let refusals =
            topics.refusals.into_iter().chain(cluster.write_quotas(&changes, true).await);
        for refusal in refusals {
            match refusal.is_denial && self.only_checks {
                true => plan.mark_unchecked(&refusal.change),
                false => plan.blockers.push(refusal.problem),
            }
        }
        for (name, size) in topics.sizes.iter().filter(|(_, size)| size.replicas > 0) {
            plan.check_min_isr(name, &definition.topics[name], size.replicas);
        }

        let needs_alter = |it: &&Change| {
            matches!(
                it.action,
                Action::SetPassword
                    | Action::DeleteCredential(_)
                    | Action::CreateAcl(_)
                    | Action::DeleteAcl(_)
            )
        };
        if let Some(first) = all.iter().find(needs_alter).filter(|_| !self.only_checks)
            && !cluster.may_alter_cluster().await?
        {
            plan.block(
                &first.place,
                "You need ALTER on the cluster for users and ACLs.".to_owned(),
            );
        }

        let sets_passwords = changes.iter().any(|change| change.action == Action::SetPassword);
        let existing = if sets_passwords { cluster.mechanisms().await? } else { BTreeMap::new() };

        for change in &changes {
            match &change.action {
                Action::SetPassword => {
                    let exists = existing.contains_key(user_name(&change.name));
                    let error = self.check_password(change, exists).await.err();
                    plan.blockers
                        .extend(error.map(|error| change.place.problem(error.to_string())));
                }
                Action::PutConnector(settings) => {
                    let connector = &definition.connectors[&change.name];
                    match cluster
                        .worker()?
                        .check(connector, settings, &cluster.conventions, plan)
                        .await
                    {
                        Err(error) if error.status().is_some() && self.only_checks => {
                            plan.mark_unchecked(change)
                        }
                        outcome => outcome.map_err(|error| failed(change, &error))?,
                    }
                }
                _ => {}
            }
        }

        // SQL is planned with the declared size of a topic whose creation could not be validated.
        let created = changes.iter().filter(|change| change.action == Action::CreateTopic);
        let size = |name: &String| {
            let topic = &definition.topics[name];
            let (partitions, replicas) =
                (topic.partitions.unwrap_or(1), topic.replicas.unwrap_or(1));
            let validated = topics.sizes.get(name).filter(|size| size.replicas > 0);
            validated.copied().unwrap_or(TopicSize { partitions, replicas })
        };
        Ok(created.map(|change| (change.name.clone(), size(&change.name))).collect())
    }

    async fn check_password(&self, change: &Change, user_exists: bool) -> Result<()> {
        let replaceable =
            passwords::check_replaceable(&self.cluster.admin, user_name(&change.name));
        replaceable.await.map_err(|error| Error::Refused(error.to_string()))?;

        if self.only_checks && self.secrets.is_none() {
            return Ok(());
        }
        self.password_file(change)?.check(user_exists)
    }

    fn password_file(&self, change: &Change) -> Result<PasswordFile> {
        let user = &self.definition.users[&change.name];
        PasswordFile::of(self.secrets.as_deref(), user_name(&change.name), user)
    }

    /// Carries out a plan without blockers, and returns the one after it, which has no changes.
    /// `warn` gets the warnings of SQL statements.
    pub async fn converge(
        &mut self,
        mut plan: Plan,
        timeout: Duration,
        warn: &mut dyn FnMut(Problem),
    ) -> Result<Plan> {
        let deadline = Instant::now() + timeout;
        let mut delays = Delays::new(FIRST_DELAY, MAX_DELAY);
        let (mut failures, mut repetitions) = (0, 0);

        while !plan.changes.is_empty() || !plan.blockers.is_empty() {
            let outcome = match plan.blockers.is_empty() {
                true => self.write(&plan, warn).await,
                false => Err(Error::Problems(plan.blockers.clone())),
            };
            if outcome.is_ok() {
                self.options.set_passwords = false;
            }

            let next = self.plan().await?;
            let is_waiting = next.changes.iter().any(|it| it.action == Action::AwaitView);
            let is_repeated = next.changes == plan.changes;
            plan = next;
            if plan.changes.is_empty() && plan.blockers.is_empty() {
                break;
            }

            if !is_repeated || is_waiting && plan.blockers.is_empty() {
                (failures, repetitions) = (0, 0);
            }
            failures += u32::from(outcome.is_err());
            repetitions += 1;

            let is_late = Instant::now() >= deadline;
            if failures >= MAX_FAILURES || repetitions >= MAX_REPETITIONS || is_late {
                outcome?;
                return Err(unfinished(&plan, is_late));
            }

            // What was just written may not have reached every broker, so read it once more.
            self.cluster.runtime.sleep(delays.next_delay()).await;
            plan = self.plan().await?;
        }
        Ok(plan)
    }

    /// Writes phase by phase, and stops after the first one that fails.
    async fn write(&self, plan: &Plan, warn: &mut dyn FnMut(Problem)) -> Result<()> {
        let (cluster, definition) = (self.cluster, &self.definition);

        for phase in
            plan.changes.chunk_by(|left, right| left.action.phase() == right.action.phase())
        {
            let changes = Vec::from_iter(phase);
            match phase[0].action {
                Action::SetPassword => {
                    let password = |change| {
                        let file = self.password_file(change)?;
                        Ok((change, file.read_or_generate(&cluster.runtime)?))
                    };
                    let passwords: Result<Vec<_>> = phase.iter().map(password).collect();
                    cluster.set_passwords(definition, &passwords?).await?;
                }
                Action::DeleteCredential(_) => cluster.delete_credentials(phase).await?,
                Action::CreateAcl(_) | Action::DeleteAcl(_) => cluster.write_acls(&changes).await?,
                Action::AlterQuotas(_) => {
                    Refusal::if_any(cluster.write_quotas(&changes, false).await)?
                }
                Action::CreateTopic
                | Action::AlterTopic(_)
                | Action::AddPartitions(_)
                | Action::AlterGroup(_) => {
                    Refusal::if_any(
                        cluster.write_topics(definition, &changes, false).await?.refusals,
                    )?;
                }
                Action::SetCompatibility(_) | Action::RegisterSchema => {
                    let registry = cluster.registry()?;
                    each(phase, |change| registry.write(definition, change)).await?;
                }
                Action::PutConnector(_) | Action::SetConnectorState(_) => {
                    let worker = cluster.worker()?;
                    each(phase, |change| worker.write(definition, change, &cluster.conventions))
                        .await?;
                    let names = Vec::from_iter(phase.iter().map(|it| &*it.name));
                    worker.wait_until_settled(&cluster.runtime, &names).await;
                }
                Action::RunStatement(_) | Action::AwaitView => {
                    for change in phase {
                        // Later statements may read the view, and the ACLs are pruned last.
                        let Action::RunStatement(index) = change.action else { return Ok(()) };
                        let warnings = cluster.sql()?.apply(self.scripts(), index).await;
                        let warnings = warnings.map_err(|error| failed(change, &error))?;
                        warnings.into_iter().for_each(|it| warn(change.place.problem(it)));
                    }
                }
            }
        }
        Ok(())
    }
}

fn failed(change: &Change, error: &Error) -> Error {
    change.place.problem(format!("Cannot {}: {error}", attempt(change))).into()
}

async fn each<'a, F: Future<Output = Result<()>>>(
    changes: &'a [Change],
    write: impl Fn(&'a Change) -> F,
) -> Result<()> {
    for change in changes {
        write(change).await.map_err(|error| failed(change, &error))?;
    }
    Ok(())
}

fn unfinished(plan: &Plan, is_late: bool) -> Error {
    let reason = match is_late {
        true => "The time of --timeout-s has passed",
        false => "The write had no lasting effect, so another program may be undoing it",
    };
    let left = plan.changes.iter().map(|it| it.place.problem(format!("{reason}: {}", it.summary)));
    Error::Problems(plan.blockers.iter().cloned().chain(left).collect())
}
