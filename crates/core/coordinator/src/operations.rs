//! The macro that maps a coordinator's operations to their handlers.

/// Implements [`Operation`](crate::Operation) for a machine's operations. Each row has the operation type, the response type, the key
/// and the handler.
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
