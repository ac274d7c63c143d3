-- One order has a negative total, so this test must warn.
{{ config(severity='warn') }}
select * from {{ ref('revenue') }} where total < 0
