// Prints what Knex finds out about a database and reads from it: knex.js URL
const knex = require("knex")({ client: "pg", connection: process.argv[2], searchPath: ["public", "sales"] });

async function main() {
  const queries = [
    knex.schema.hasTable("User"),
    knex.schema.withSchema("sales").hasColumn("orders", "region"),
    knex("User").columnInfo(),
    knex("orders").withSchema("sales").columnInfo(),
    knex("User").orderBy("id"),
    knex("orders").withSchema("sales").orderBy("id"),
    knex("orders").whereIn("state", ["paid", "cancelled"]).orderBy("state", "desc").limit(5).offset(0),
    knex("orders").where({ digest: Buffer.from([0, 255]) }).pluck("id"),
    knex("orders").where("placed_at", "<", new Date("2024-07-01T05:00:00Z")).select(knex.raw("placed_at::date::text AS day")),
    knex("User").jsonExtract("prefs", "$.ui.theme", "theme").orderBy("id"),
    knex("User").whereJsonPath("prefs", "$.n", ">", 9).pluck("id"),
    knex("User").whereJsonSupersetOf("prefs", { n: 9 }).pluck("id"),
    knex("User").jsonSet("prefs", "$.n", "1", "changed").jsonRemove("prefs", "$.tags", "removed").orderBy("id"),
    knex("User as u").leftJoin("orders as o", "o.user_id", "u.id").groupBy("u.id").orderBy("u.id")
      .select("u.id", knex.raw("jsonb_agg(o.* ORDER BY o.id) AS orders")),
  ];
  for (const query of queries) {
    console.log(JSON.stringify(await query, null, 1));
  }
}

main().finally(() => knex.destroy());
