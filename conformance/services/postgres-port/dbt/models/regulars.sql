with repeated as (select * from {{ ref('revenue') }} where orders > 1)
select repeated.customer, repeated.total, max(o.id) as last_order
from repeated join {{ ref('named_orders') }} o using (customer) group by 1, 2
