//! Compares the kernels with the evaluator, on generated expressions and rows.

use std::sync::Arc;

use bigdecimal::BigDecimal;
use headwater_columns::{Batch, BatchBuilder, SortKey, sorted_rows};
use headwater_schema::{Schema, SchemaId};
use headwater_testkit::{Random, seeds};

use crate::ast::Literal;
use crate::datums;
use crate::error::Result;
use crate::expr::eval::Program;
use crate::expr::postgres::{CHAR, Function, LOCAL_TIMESTAMP};
use crate::expr::{Expr, Op};
use crate::format::WriterSchema;
use crate::host::{Host, ProcessingError};
use crate::types::Type;
use crate::value::{Row, Value};

struct NoHost;

impl Host for NoHost {
    fn schema(&self, _: &str, _: SchemaId) -> Result<Option<Arc<WriterSchema>>> {
        unreachable!()
    }

    fn latest_schema(&self, _: &str) -> Result<Option<(i32, Schema)>> {
        unreachable!()
    }

    fn register_schema(&self, _: &str, _: &Schema) -> Result<i32> {
        unreachable!()
    }

    fn now_ms(&self) -> i64 {
        0
    }

    fn random(&self) -> u64 {
        7
    }

    fn log(&self, _: ProcessingError) {}
}

const PRICE: Type = Type::Decimal { precision: 20, scale: 2 };
const RATE: Type = Type::Decimal { precision: 9, scale: 4 };
const PADDED: Type = Type::Decimal { precision: 1_000, scale: 32 };
const NUMBERS: [Type; 6] = [Type::Integer, Type::BigInt, Type::Double, PRICE, RATE, PADDED];
const OTHERS: [Type; 5] = [Type::Boolean, Type::String, CHAR, Type::Date, LOCAL_TIMESTAMP];

fn types() -> Vec<Type> {
    [&NUMBERS[..], &OTHERS].concat()
}

/// A value that may be at a limit of its type, or of a slot.
fn value(ty: &Type, is_extreme: bool, random: &mut Random) -> Value {
    let small = random.below(21) as i64 - 10;
    let limits = [i64::MIN, i64::MAX, i32::MIN.into(), i32::MAX.into(), (1 << 53) + 1, 3 << 31];
    let whole = if is_extreme { *random.pick(&limits) } else { small };
    let doubles = [f64::NAN, f64::INFINITY, -0.0, 1e308, 1e-308, 5e-324];
    let texts = ["", "a", "ab ", " ", "é", "aéb", "abab", "b%", "a\0", "ba  "];

    match *ty {
        Type::Boolean => (small > 0).into(),
        Type::Integer => (whole as i32).into(),
        Type::BigInt => whole.into(),
        Type::Double if is_extreme => (*random.pick(&doubles)).into(),
        Type::Double => (small as f64 / 3.0).into(),
        RATE => BigDecimal::new((whole % 1_000_000_000).into(), 4).into(),
        Type::Decimal { scale, .. } => {
            BigDecimal::new(whole.into(), random.below(3) as i64).with_scale(scale.into()).into()
        }
        Type::Date => Value::Date((whole as i32).saturating_mul(100)),
        LOCAL_TIMESTAMP => Value::Timestamp(whole.saturating_mul(*random.pick(&[7, 9e12 as i64]))),
        _ => (*random.pick(&texts)).into(),
    }
}

fn rows(types: &[Type], random: &mut Random) -> (Vec<Row>, Batch) {
    let (len, extremes, nulls) = (
        *random.pick(&[1, 70, 300]),
        *random.pick(&[3, 200, usize::MAX]),
        *random.pick(&[1, 5, 999]),
    );
    let mut column_value = |(index, ty)| match random.one_in(if index % 4 == 3 { nulls } else { 9 })
    {
        true => Value::Null,
        false => value(ty, random.one_in(extremes), random),
    };
    let rows =
        Vec::from_iter((0..len).map(|_| types.iter().enumerate().map(&mut column_value).collect()));

    let mut batch = BatchBuilder::default();
    rows.iter().for_each(|row: &Row| datums::push_row(&mut batch, row.iter()));
    (rows, batch.finish())
}

fn call(function: Function, ty: &Type, args: Vec<Expr>) -> Expr {
    Expr::new(Op::Postgres(function), ty.clone(), args)
}

fn text(choices: &[&str], random: &mut Random) -> Expr {
    Expr::literal(Literal::String((*random.pick(choices)).to_owned()), Type::String)
}

fn integer(random: &mut Random) -> Expr {
    Expr::literal(Literal::Integer(random.below(5) as i32 - 1), Type::Integer)
}

fn constant(ty: &Type, random: &mut Random) -> Expr {
    match *ty {
        _ if random.one_in(8) => Expr::literal(Literal::Null, ty.clone()),
        Type::String | CHAR => text(&["", "a", "ab ", "é"], random),
        Type::Date | LOCAL_TIMESTAMP => {
            call(Function::Cast, ty, vec![text(&["1970-01-01"], random)])
        }
        _ => call(Function::Cast, ty, vec![integer(random)]),
    }
}

fn condition(depth: usize, random: &mut Random) -> Expr {
    use Function::{Equal, Greater, GreaterOrEqual, In, Less, LessOrEqual, Like, NotEqual};
    let ty = random.pick(&types()).clone();
    let (op, args) = match random.below(7) {
        0 | 1 => {
            let args = (0..3).map(|_| expr(&Type::Boolean, depth, random)).collect();
            (if random.one_in(2) { Op::And } else { Op::Or }, args)
        }
        2 if random.one_in(2) => (Op::Not, vec![expr(&Type::Boolean, depth, random)]),
        2 => (Op::IsNull, vec![expr(&ty, depth, random)]),
        3 => {
            let mut args = vec![expr(&ty, depth, random)];
            args.extend((0..1 + random.below(12)).map(|_| constant(&ty, random)));
            (Op::Postgres(In), args)
        }
        4 => {
            let patterns =
                ["", "%", "a%", "%b", "a%b", "%ab%ab", "ab%ab", "%é%", "a", "_", "b\\%", "\\"];
            (Op::Postgres(Like), vec![expr(&Type::String, depth, random), text(&patterns, random)])
        }
        _ => {
            let tests = [Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual];
            let args = vec![expr(&ty, depth, random), expr(&ty, depth, random)];
            (Op::Postgres(*random.pick(&tests)), args)
        }
    };
    Expr::new(op, Type::Boolean, args)
}

fn number(ty: &Type, depth: usize, random: &mut Random) -> Expr {
    use Function::{Add, Cast, Divide, Extract, Length, Multiply, Remainder, Subtract};
    let is_decimal = matches!(ty, Type::Decimal { .. });
    match random.below(5) {
        0 => call(Cast, ty, vec![expr(&random.pick(&NUMBERS).clone(), depth, random)]),
        1 if *ty == Type::Integer => call(Length, ty, vec![expr(&Type::String, depth, random)]),
        1 if is_decimal => {
            let time = expr(&random.pick(&[Type::Date, LOCAL_TIMESTAMP]).clone(), depth, random);
            call(Extract, ty, vec![text(&["year", "dow", "hour", "epoch"], random), time])
        }
        _ => {
            let function = *random.pick(&[Add, Subtract, Multiply, Multiply, Divide, Remainder]);
            let operands = if is_decimal { &NUMBERS[3..] } else { std::slice::from_ref(ty) };
            let args = (0..2).map(|_| expr(&random.pick(operands).clone(), depth, random));
            call(function, ty, args.collect())
        }
    }
}

fn expr(ty: &Type, depth: usize, random: &mut Random) -> Expr {
    let Some(depth) = depth.checked_sub(1).filter(|_| !random.one_in(5)) else {
        let index = types().iter().position(|it| it == ty).expect("it has a column");
        return if random.one_in(4) {
            constant(ty, random)
        } else {
            Expr::column(index, "C", ty.clone())
        };
    };

    let mut arg = |ty: &Type| expr(ty, depth, random);
    match *ty {
        _ if depth > 0 && arg(&Type::Boolean).op == Op::IsNull => {
            let args = [&Type::Boolean, ty, &Type::Boolean, ty, ty].map(arg);
            let args = args[..4 + random.below(2)].to_vec();
            Expr::new(Op::Case { has_operand: false }, ty.clone(), args)
        }
        Type::Boolean => condition(depth, random),
        CHAR => call(Function::Cast, ty, vec![arg(&Type::String)]),
        Type::Date => call(Function::Cast, ty, vec![arg(&LOCAL_TIMESTAMP)]),
        LOCAL_TIMESTAMP => call(Function::Cast, ty, vec![arg(&Type::Date)]),
        Type::String => {
            let mut args = vec![call(Function::Cast, ty, vec![arg(&CHAR)])];
            args.extend((0..random.below(3)).map(|_| integer(random)));
            call(if args.len() == 1 { Function::Upper } else { Function::Substr }, ty, args)
        }
        _ => number(ty, depth, random),
    }
}

#[test]
fn a_batch_has_the_values_and_the_first_error_of_its_rows() {
    let host: Arc<dyn Host> = Arc::new(NoHost);
    let (mut whole_batches, mut failures) = (0, 0);
    for seed in seeds(120) {
        let random = &mut Random::new(seed);
        let (rows, batch) = rows(&types(), random);

        for ty in types() {
            let mut expr = expr(&ty, 1 + random.below(3), random);
            if random.one_in(3) {
                expr = call(Function::AsResult, &ty, vec![expr]);
            }
            let program = Program::new(&expr, &host).unwrap();
            let expected = Vec::from_iter(rows.iter().map_while(|row| program.try_eval(row).ok()));
            let error = rows.get(expected.len()).and_then(|row| program.try_eval(row).err());
            let error = error.map(|it| it.to_string());

            // Their debug texts tell the zeros of doubles and the scales of decimals apart.
            let (column, failure) = program.eval_batch(&batch);
            let found = Vec::from_iter((0..column.len()).map(|row| datums::value(column.get(row))));
            assert_eq!(format!("{found:?}"), format!("{expected:?}"), "seed {seed}: {expr}");
            assert_eq!(failure.map(|it| it.to_string()), error, "seed {seed}: {expr}");

            let accepted = (0..).zip(&expected).filter(|(_, it)| it.as_bool() == Some(true));
            let (found, failure) = program.filter_batch(&batch);
            assert!(accepted.map(|(row, _)| row).eq(found), "seed {seed}: {expr}");
            assert_eq!(failure.map(|it| it.0), error.as_ref().map(|_| expected.len()));

            // A guarded error must not send the batch to the evaluator.
            let is_whole = program.root.column(program.all_of(&batch)).is_some();
            assert_eq!(is_whole, error.is_none(), "seed {seed}: {expr}");
            whole_batches += usize::from(is_whole);
            failures += usize::from(!is_whole);
        }
    }
    assert!(whole_batches > failures && failures > 0);
}

#[test]
fn values_keep_their_form_and_their_order_in_columns_and_chunks() {
    for seed in seeds(30) {
        let random = &mut Random::new(seed);
        let (mut rows, _) = rows(&types(), random);
        let mut batch = BatchBuilder::default();
        for row in &mut rows {
            row.push(Value::array([row[1].clone(), row[7].clone()]));
            datums::push_row(&mut batch, row.iter());
        }

        let batch = batch.finish().slice(rows.len() / 9..rows.len());
        let rows = &rows[rows.len() / 9..];
        for (index, column) in batch.columns.iter().enumerate() {
            let read = headwater_columns::Column::of_chunk(column.to_chunk());
            let order = sorted_rows(&batch, &SortKey::ascending(index..index + 1));
            let found =
                Vec::from_iter(order.iter().map(|row| datums::value(read.get(*row as usize))));

            let mut expected = Vec::from_iter(rows.iter().map(|row| row[index].clone()));
            expected.sort();
            assert_eq!(format!("{found:?}"), format!("{expected:?}"), "seed {seed}");
        }
    }
}
