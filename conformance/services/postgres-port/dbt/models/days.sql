{{ config(materialized='materialized_view', indexes=[{'columns': ['day']}]) }}
select day, count(*) as orders from {{ source('shop', 'orders') }} group by day
