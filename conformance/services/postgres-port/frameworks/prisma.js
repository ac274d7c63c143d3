// Prints what the client that Prisma generates from schema.prisma reads: prisma.js URL
const { PrismaPg } = require("@prisma/adapter-pg");
const { Prisma, PrismaClient } = require("@prisma/client");

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.argv[2] }) });

async function main() {
  const { user, order, salesOrder } = prisma;
  const ids = { select: { id: true }, orderBy: { id: "asc" } };
  const queries = [
    () => salesOrder.findMany({ orderBy: { id: "asc" } }),
    () => user.findUnique({ where: { id: 1 }, include: { orders: { orderBy: { state: "desc" } }, _count: true } }),
    () => order.findMany({ ...ids, where: { state: "paid" } }),
    () => order.findMany({ ...ids, where: { state: { in: ["new", "cancelled"] }, user: { role: { not: "USER" } } } }),
    () => order.findMany({ ...ids, where: { digest: new Uint8Array([0, 255]) } }),
    () => order.findMany({ ...ids, cursor: { id: 2 }, take: 1, skip: 1 }),
    () => order.groupBy({ by: "state", _sum: { total: true }, _max: { placed_at: true }, orderBy: { state: "asc" } }),
    () => user.findMany({ ...ids, where: { email: { startsWith: "b", mode: "insensitive" }, orders: { some: { total: { gt: 7 } } } } }),
    () => user.findMany({ ...ids, where: { prefs: { path: ["n"], gt: 9 } } }),
    () => user.findMany({ ...ids, where: { prefs: { path: ["ui", "theme"], equals: "dark" } } }),
    () => user.findMany({ ...ids, where: { prefs: { path: ["ui", "theme"], string_contains: "ar" } } }),
    () => user.findMany({ ...ids, where: { prefs: { path: ["tags"], array_contains: ["a"] } } }),
    () => user.findMany({ ...ids, where: { prefs: { equals: Prisma.DbNull } } }),
    () => prisma.$transaction([user.count(), order.count({ where: { placed_at: { lt: new Date("2024-07-02Z") } } })]),
  ];
  for (const query of queries) {
    console.log(JSON.stringify(await query(), (_, value) => (typeof value === "bigint" ? `${value}` : value), 1));
  }
}

main().finally(() => prisma.$disconnect());
