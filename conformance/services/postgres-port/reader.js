// Prints the names, types and values of queries as node-postgres reads them: reader.js URL QUERY…
const { Client } = require("pg");

async function main([url, ...texts]) {
  const client = new Client(url);
  await client.connect();

  const lookup = { name: "lookup", text: "SELECT * FROM totals WHERE customer = $1" };
  const queries = [
    ...texts,
    { ...lookup, values: ["ann"] },
    { ...lookup, values: ["nobody"] },
    { text: "SELECT id FROM orders WHERE id = ANY($1) AND at > $2 ORDER BY id LIMIT $3", values: [[1, 2, 3], new Date(0), 2] },
  ];
  for (const query of queries) {
    const { fields, rows } = await client.query(query);
    console.log(JSON.stringify([fields.map((field) => [field.name, field.dataTypeID]), rows], null, 1));
  }
  await client.end();
}

main(process.argv.slice(2));
