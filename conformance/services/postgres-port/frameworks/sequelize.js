// Prints what Sequelize finds out about a database and reads from it: sequelize.js URL
const { DataTypes, Op, Sequelize, col, fn } = require("sequelize");

const sequelize = new Sequelize(process.argv[2], { logging: false, define: { timestamps: false, freezeTableName: true } });
const User = sequelize.define("User", {
  email: DataTypes.STRING,
  isBanned: DataTypes.BOOLEAN,
  role: DataTypes.ENUM("USER", "ADMIN"),
  prefs: DataTypes.JSONB,
  createdAt: DataTypes.DATE,
});
const Order = sequelize.define("orders", {
  state: DataTypes.ENUM("new", "paid", "cancelled"),
  total: DataTypes.DECIMAL,
  digest: DataTypes.BLOB,
  placed_at: DataTypes.DATE,
});
const SalesOrder = sequelize.define("SalesOrder", { region: DataTypes.TEXT }, { schema: "sales", tableName: "orders" });
User.hasMany(Order, { foreignKey: "user_id" });

async function main() {
  const tables = sequelize.getQueryInterface();
  const order = ["id"];
  const queries = [
    () => sequelize.authenticate(),
    async () => (await tables.showAllTables()).sort(),
    async () => Object.entries(await tables.describeTable("User")).sort(),
    () => tables.showIndex("User"),
    () => SalesOrder.findAll({ order }),
    () => User.findAll({ include: Order, order: ["id", [Order, "id"]], limit: 2 }),
    () => User.findAndCountAll({ where: { role: "USER", email: { [Op.iLike]: "b%" } } }),
    () => User.findAll({ where: { prefs: { n: { [Op.gt]: 9 }, "ui.theme": "dark" } }, attributes: order }),
    () => Order.findAll({ where: { digest: Buffer.from([0, 255]), placed_at: { [Op.lt]: new Date("2024-07-02Z") } } }),
    () => Order.findAll({ attributes: ["state", [fn("sum", col("total")), "sum"]], group: "state", order: ["state"] }),
    () => sequelize.transaction((transaction) => Order.max("placed_at", { transaction })),
  ];
  for (const query of queries) {
    console.log(JSON.stringify(await query(), null, 1));
  }
}

main().finally(() => sequelize.close());
