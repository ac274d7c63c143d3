import jakarta.persistence.*;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.cfg.Configuration;
import org.hibernate.type.SqlTypes;

/** Lets Hibernate validate its mapping against a database, and prints what its queries return: Shop JDBC_URL */
public class Shop {
    public enum Role { USER, ADMIN }

    @Entity(name = "Customer")
    @Table(name = "\"User\"")
    public static class Customer {
        @Id int id;
        @Column(nullable = false, length = 80) String email;
        @Column(name = "\"isBanned\"") boolean isBanned;
        @Enumerated(EnumType.STRING) @JdbcTypeCode(SqlTypes.NAMED_ENUM) Role role;
        @Column(name = "\"createdAt\"") Instant createdAt;
        @OneToMany(mappedBy = "customer") @OrderBy("id") List<Purchase> purchases;

        @Override
        public String toString() {
            return List.of(id, email, isBanned, role, createdAt, purchases).toString();
        }
    }

    @Entity(name = "Purchase")
    @Table(name = "orders")
    public static class Purchase {
        @Id long id;
        @ManyToOne @JoinColumn(name = "user_id") Customer customer;
        @Column(precision = 12, scale = 2) BigDecimal total;
        byte[] digest;
        @Column(name = "placed_at") Instant placedAt;

        @Override
        public String toString() {
            return List.of(id, total, Arrays.toString(digest), placedAt).toString();
        }
    }

    @Entity(name = "SalesOrder")
    @Table(name = "orders", schema = "sales")
    public static class SalesOrder {
        @Id int id;
        String region;
    }

    public static void main(String[] arguments) {
        var configuration = new Configuration()
                .addAnnotatedClasses(Customer.class, Purchase.class, SalesOrder.class)
                .setProperty("hibernate.connection.url", arguments[0])
                .setProperty("hibernate.hbm2ddl.auto", "validate");

        try (var factory = configuration.buildSessionFactory()) {
            factory.inTransaction(session -> {
                System.out.println(session.find(Customer.class, 1));
                System.out.println(session.find(SalesOrder.class, 7).region);
                System.out.println(session.createQuery("from Customer where role = :role order by id", Customer.class)
                        .setParameter("role", Role.USER).setFirstResult(1).setMaxResults(5).list());
                System.out.println(session.createQuery("from Purchase where digest = :digest and placedAt < :end", Purchase.class)
                        .setParameter("digest", new byte[] {0, -1}).setParameter("end", Instant.parse("2024-07-02T00:00:00Z")).list());

                for (var query : List.of(
                        "select c.email, sum(p.total) from Customer c left join c.purchases p group by c.email order by 1",
                        "select cast(placedAt as LocalDate), extract(hour from placedAt) from Purchase order by id",
                        "select id, size(purchases) from Customer where isBanned = false and id < 2 or email ilike 'b%' order by id")) {
                    System.out.println(Arrays.deepToString(session.createQuery(query, Object[].class).list().toArray()));
                }
            });
        }
    }
}
