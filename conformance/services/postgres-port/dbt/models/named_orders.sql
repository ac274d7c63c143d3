select id, customer, total, paid from {{ source('shop', 'orders') }} where customer <> ''
