//! Keeps the problem of one table from failing the other tables of a source of SQL.

use std::fmt::Display;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::GapSubject;

use crate::settings::CommonSettings;

impl CommonSettings {
    /// Whether an error of one table stops only that table. An outage concerns all of them.
    pub fn isolates(&self, error: &ConnectError) -> bool {
        self.isolates_tables && !error.is_retriable()
    }

    /// Turns an error that stops only `table` into its gap, and then returns `None`.
    pub fn isolate<T>(
        &self,
        outcome: Result<T>,
        table: &dyn Display,
        context: &Context,
    ) -> Result<Option<T>> {
        match outcome {
            Err(error) if self.isolates(&error) => {
                context.report_stopped_table(GapSubject::Table(table.to_string()), &error);
                Ok(None)
            }
            outcome => outcome.map(Some),
        }
    }
}

/// The sentence of a listing for a table that cannot be described.
pub fn omission(table: &dyn Display, error: &ConnectError) -> String {
    format!("{table} was not compared: {error}")
}

#[cfg(test)]
mod tests {
    use headwater_connector_api::FileAccess;
    use headwater_connector_api::gaps::GapState;

    use super::*;

    fn skip(settings: &CommonSettings, context: &Context) -> Result<Option<()>> {
        settings.isolate(Err(ConnectError::data("It has no key")), &"public.a", context)
    }

    #[test]
    fn a_plain_connector_and_an_outage_still_fail() {
        let context = Context::new("shop", 0, FileAccess::Unrestricted);
        let source = CommonSettings { isolates_tables: true, ..CommonSettings::default() };
        let outage: Result<()> = Err(ConnectError::retriable("The connection is lost"));

        assert!(skip(&CommonSettings::default(), &context).is_err());
        assert!(source.isolate(outage, &"public.a", &context).is_err());
        assert!(context.gaps().is_empty());
    }

    #[test]
    fn only_a_change_during_the_repair_is_a_new_occurrence() -> Result<()> {
        let context = Context::new("shop", 0, FileAccess::Unrestricted);
        let source = CommonSettings { isolates_tables: true, ..CommonSettings::default() };

        assert_eq!([skip(&source, &context)?, skip(&source, &context)?], [None, None]);
        let first = context.gaps().remove(0);
        assert_eq!(first.occurrences, 1);

        context.gap_ledger().request_repair(&first.id);
        std::thread::sleep(std::time::Duration::from_micros(2));
        skip(&source, &context)?;
        let second = context.gaps().remove(0);
        assert!(second.state == GapState::Open && second.revision > first.revision);
        Ok(())
    }
}
