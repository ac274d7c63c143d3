//! The macro that maps a coordinator's operations to their handlers.

/// Implements [`Operation`](crate::Operation) for each operation of a coordinator's state machine.
/// Each macro entry gives the operation type, its response type, its key (such as the group id) and
/// its handler.
#[macro_export]
macro_rules! operations {
    ($machine:ty, $(
        $operation:ty => $answer:ty, |$keyed:ident| $key:expr,
            |$shard:ident, $context:ident, $ticket:ident, $it:ident| $decide:expr;
    )*) => {
        $(impl $crate::Operation<$machine> for $operation {
            type Answer = $answer;

            fn key(&self) -> Option<&str> {
                let $keyed = self;
                $key
            }

            fn decide(
                self,
                $shard: &$machine,
                $context: &$crate::Context<'_, <$machine as $crate::Machine>::Config>,
                $ticket: $crate::Ticket<$answer>,
            ) -> $crate::Decision<$machine> {
                let $it = self;
                $decide
            }
        })*
    };
}
