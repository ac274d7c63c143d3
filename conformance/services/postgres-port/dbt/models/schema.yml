sources:
  - name: shop
    schema: public
    tables:
      - name: orders
        columns:
          - {name: id, data_tests: [unique, not_null]}
models:
  - name: named_orders
    description: "The orders that have a customer's name."
    columns:
      - name: paid
        data_tests:
          - accepted_values: {arguments: {values: [true, false], quote: false}}
  - name: revenue
    description: "One row for each customer;\nthe total is in $."
    columns:
      # It has no description, which dbt would store only in Headwater: it looks for the column in
      # information_schema, where PostgreSQL lists no materialized views.
      - {name: customer, data_tests: [unique, not_null]}
  - name: regulars
    columns:
      - name: last_order
        description: The highest id.
        data_tests:
          - relationships: {arguments: {to: "ref('named_orders')", field: id}}
