SELECT item, SUM(quantity) AS total FROM orders GROUP BY item ORDER BY total DESC;
