//! Compares the structs of a template with structs that are built in full.

use std::sync::mpsc::channel;

use headwater_connect_data::{
    Defaults, Encoding, Field, Result, Schema, SchemaBuilder, Struct, StructTemplate, Value, json,
};
use headwater_testkit::{Random, seeds};

use crate::seeded::{schema, value};

/// A struct whose fields may have defaults, and names that need escaping.
fn struct_schema(random: &mut Random) -> Schema {
    let fields = (0..random.below(7)).map(|index| {
        let plain = schema(random, 1);
        let default = random.one_in(2).then(|| value(random, &plain));
        Field {
            name: format!("{}{index}", random.pick(&["a", "b_", "C", "\n"])).into(),
            schema: plain.to_builder().default_value(default).build(),
        }
    });
    SchemaBuilder::structure().fields(fields).build()
}

fn possibly_invalid_value(random: &mut Random, field: &Field) -> Value {
    match random.below(20) {
        0 => Value::Null,
        1 => Value::Time(1),
        _ => value(random, &field.schema),
    }
}

fn as_json(value: &Struct, options: json::Options) -> Result<Vec<u8>> {
    let mut out = Vec::new();
    json::write(&mut out, Some(value.schema()), &value.clone().into(), options).map(|()| out)
}

#[test]
fn a_struct_from_a_template_has_the_same_values_bytes_and_errors() {
    for seed in seeds(300) {
        let random = &mut Random::new(seed);
        let schema = struct_schema(random);
        let values = schema.fields().iter().map(|it| possibly_invalid_value(random, it));
        let mut full = Struct::from_values(schema.clone(), values.collect());
        let variable = Vec::from_iter(schema.fields().iter().filter(|_| random.one_in(2)));
        let names = Vec::from_iter(variable.iter().map(|field| &*field.name));
        let template = StructTemplate::new(full.clone(), &names);

        for _ in 0..6 {
            let values =
                Vec::from_iter(variable.iter().map(|it| possibly_invalid_value(random, it)));
            for (name, value) in names.iter().zip(&values) {
                full.put(name, value.clone()).unwrap();
            }
            let filled = template.fill(values);
            let options = json::Options {
                defaults: [Defaults::Always, Defaults::Never, Defaults::IfRequired]
                    [random.below(3)],
                numeric_decimals: random.one_in(4),
            };

            for Field { name, .. } in schema.fields() {
                assert_eq!(filled.get(name), full.get(name), "seed {seed}");

                // A change must reach the bytes, and leave the template as it is.
                let [changed, expected] = [filled.clone(), full.clone()].map(|mut copy| {
                    copy.put(name, Value::Null).unwrap();
                    as_json(&copy, options)
                });
                assert_eq!(changed, expected, "seed {seed}");
            }

            assert_eq!(as_json(&filled, options), as_json(&full, options), "seed {seed}");
            assert_eq!(filled, full, "seed {seed}");
            assert_eq!(filled.into_values(), full.values(), "seed {seed}");
        }
    }
}

#[test]
fn constant_fields_are_encoded_once() {
    let fields = ["a", "b", "c"].map(|name| Field { name: name.into(), schema: Schema::string() });
    let schema = SchemaBuilder::structure().fields(fields).build();
    let template = StructTemplate::new(Struct::new(schema), &["b"]);
    let encoding = Encoding::Avro { defaults: Defaults::Always };

    let (calls, indexes) = channel();
    let mut out = Vec::new();
    for _ in 0..3 {
        let filled = template.fill(vec![Value::Null]);
        let written = filled.write_fields(&mut out, encoding, |out, index, field, _| {
            calls.send(index).unwrap();
            out.extend(field.name.bytes());
            Ok(())
        });
        written.unwrap();
    }

    assert_eq!(out, b"abcabcabc");
    assert_eq!(Vec::from_iter(indexes.try_iter()), [0, 2, 1, 1, 1]);
}
