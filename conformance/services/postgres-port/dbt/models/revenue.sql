{{ config(materialized='materialized_view', indexes=[{'columns': ['customer'], 'unique': true}]) }}
select customer, count(*) as orders, sum(total) as total from {{ ref('named_orders') }} group by customer
