// Prints the names, types and values of queries as pgx reads them: pgx URL QUERY…
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/jackc/pgx/v5"
)

func main() {
	ctx := context.Background()
	connection, err := pgx.Connect(ctx, os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close(ctx)

	for _, query := range os.Args[2:] {
		show(ctx, connection, query)
	}
	show(ctx, connection, "SELECT * FROM totals WHERE customer = $1", "ann")
	show(ctx, connection, "SELECT id FROM orders WHERE id = ANY($1) AND total > $2 ORDER BY id LIMIT $3", []int32{1, 2, 3}, 0.5, 2)
}

func show(ctx context.Context, connection *pgx.Conn, query string, arguments ...any) {
	rows, err := connection.Query(ctx, query, arguments...)
	if err != nil {
		log.Fatal(query, ": ", err)
	}
	for _, field := range rows.FieldDescriptions() {
		fmt.Println(field.Name, field.DataTypeOID)
	}
	for rows.Next() {
		values, err := rows.Values()
		if err != nil {
			log.Fatal(query, ": ", err)
		}
		fmt.Println(values...)
	}
	if rows.Err() != nil {
		log.Fatal(query, ": ", rows.Err())
	}
}
