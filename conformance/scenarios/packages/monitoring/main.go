// Judges packaging/prometheus with Prometheus's own code: its rules are valid, and each query of the rules and of the dashboard finds
// something in the metrics of a node. Of the services' alerts, exactly those in FIRING fire on these metrics.
//
//	monitoring ALERTS DASHBOARD FIRING… <METRICS     ends with: N passed, N failed
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/model/textparse"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/tsdb"
)

// The node is scraped so often, with the same figures: a rate needs two.
const (
	scrapes  = 5
	interval = time.Minute
)

// Only the series of this connector grow with each scrape.
const growing = "growing"

var passed, failed int

func tell(name string, err error) {
	if err == nil {
		passed++
		fmt.Println("ok", name)
	} else {
		failed++
		fmt.Println("FAIL", name+":", err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	return value
}

// Takes the metrics in as a server does that scrapes them.
func scrape(db *tsdb.DB, text []byte, at time.Time, number int) error {
	app := db.Appender(context.Background())
	add := func(series labels.Labels, value float64) error {
		_, err := app.Append(0, series, at.UnixMilli(), value)
		return err
	}
	found := textparse.NewPromParser(text, labels.NewSymbolTable(), false)
	for {
		entry, err := found.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		if entry == textparse.EntrySeries {
			var series labels.Labels
			found.Labels(&series)
			_, _, value := found.Series()
			if series.Get("connector") == growing {
				value += float64(number)
			}
			if err := add(series, value); err != nil {
				return err
			}
		}
	}
	// What the server adds of itself.
	if err := add(labels.FromStrings(model.MetricNameLabel, "up", "job", "headwater"), 1); err != nil {
		return err
	}
	return app.Commit()
}

func main() {
	alerts, dashboard, text := os.Args[1], must(os.ReadFile(os.Args[2])), must(io.ReadAll(os.Stdin))
	dir := must(os.MkdirTemp("", "monitoring"))
	defer os.RemoveAll(dir)
	db := must(tsdb.Open(dir, nil, nil, tsdb.DefaultOptions(), nil))
	begin := time.Now().Add(-scrapes * interval)
	var broken error
	for number := range scrapes {
		broken = errors.Join(broken, scrape(db, text, begin.Add(time.Duration(number)*interval), number))
	}
	tell("metrics are read", broken)

	language := parser.NewParser(parser.Options{})
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute, Parser: language})
	check := func(name, query string, expectsSeries bool) {
		query = strings.ReplaceAll(query, "$__rate_interval", "5m")
		asked, err := engine.NewInstantQuery(context.Background(), db, nil, query, begin.Add((scrapes-1)*interval))
		if err != nil {
			tell(name, err)
			return
		}
		defer asked.Close()
		answer := asked.Exec(context.Background())
		if found, err := answer.Vector(); err != nil || (len(found) > 0) != expectsSeries {
			tell(name, fmt.Errorf("%s finds %d series (%v)", query, len(found), err))
			return
		}
		tell(name, nil)
	}

	rules, faults := rulefmt.ParseFile(alerts, false, model.UTF8Validation, language, slog.Default())
	tell("rules are valid", errors.Join(faults...))
	if rules != nil {
		for _, group := range rules.Groups {
			for _, rule := range group.Rules {
				// The left side of the comparison has series even if the alert does not fire.
				compared := must(language.ParseExpr(rule.Expr)).(*parser.BinaryExpr).LHS
				check(rule.Alert, compared.String(), true)
				if group.Name == "headwater-services" {
					// The samples are constant or grow steadily, so a condition that holds once also holds for the rule's duration.
					fires := slices.Contains(os.Args[3:], rule.Alert)
					check(fmt.Sprintf("%s fires: %t", rule.Alert, fires), rule.Expr, fires)
					if rule.Alert == "HeadwaterConnectorRetainsLog" {
						check(rule.Alert+" spares a log that stays", "("+rule.Expr+`) and on (connector) {connector="example"}`, false)
					}
				}
			}
		}
	}
	var page struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	tell("the dashboard is read", json.Unmarshal(dashboard, &page))
	for _, panel := range page.Panels {
		for _, target := range panel.Targets {
			check(panel.Title, target.Expr, true)
		}
	}
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	if failed > 0 {
		os.Exit(1)
	}
}
