// The Go adapter's payload, and the commands that ../README.md describes.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

const (
	insertOrder = "insert into orders (customer) values ($1)"
	insertBare  = "insert into bare (payload) values ($1)"
	warmUp      = 500 * time.Millisecond
)

var (
	databaseURL  = os.Getenv("DATABASE_URL")
	usesDefaults = os.Getenv("SETTINGS") == "default"

	handled   atomic.Int64
	isTracing atomic.Bool
)

type order struct {
	ID       int    `json:"id"`
	Customer string `json:"customer"`
	Currency string `json:"currency"`
	Cents    int    `json:"cents"`
	Note     string `json:"note"`
}

func newOrder(id int) order {
	return order{
		ID:       id,
		Customer: fmt.Sprintf("customer-%08d", id),
		Currency: "EUR",
		Cents:    1250,
		Note:     "Please ring twice and wait a moment.",
	}
}

// handle is the handler of every job.
func handle(order) {
	handled.Add(1)
	if isTracing.Load() {
		fmt.Println("handled")
	}
}

func main() {
	if err := serve(context.Background()); err != nil {
		log.Fatal(err)
	}
}

// serve installs the system if `install` is an argument, and otherwise answers commands.
func serve(ctx context.Context) error {
	queue, err := open(ctx)
	if err != nil {
		return err
	}
	if slices.Contains(os.Args, "install") {
		return queue.install(ctx)
	}

	connection, err := pgx.Connect(ctx, databaseURL)
	if err != nil {
		return err
	}
	fmt.Println(0)

	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		number, err := answer(ctx, queue, connection, lines.Text())
		if err != nil {
			return err
		}
		fmt.Println(number)
	}
	return lines.Err()
}

func answer(ctx context.Context, queue system, connection *pgx.Conn, line string) (float64, error) {
	command, arguments, _ := strings.Cut(line, " ")
	switch command {
	case "write":
		var what string
		var connections int
		var seconds float64
		if _, err := fmt.Sscan(arguments, &what, &connections, &seconds); err != nil {
			return 0, err
		}
		return write(ctx, queue, what == "job", connections, seconds)
	case "send":
		return 0, transact(ctx, queue, connection, true, 0)
	case "batch":
		size, err := strconv.Atoi(arguments)
		if err != nil {
			return 0, err
		}
		return 0, queue.sendBatch(ctx, size)
	case "work":
		return 0, queue.work(ctx)
	case "trace":
		isTracing.Store(true)
		return 0, nil
	case "count":
		return float64(handled.Load()), nil
	default:
		return 0, fmt.Errorf("unknown command %q", line)
	}
}

// transact commits a business row together with a job, or with a bare insert of the same payload.
func transact(ctx context.Context, queue system, connection *pgx.Conn, withJob bool, id int) error {
	payload := newOrder(id)
	return pgx.BeginFunc(ctx, connection, func(transaction pgx.Tx) error {
		if _, err := transaction.Exec(ctx, insertOrder, payload.Customer); err != nil {
			return err
		}

		if withJob {
			return queue.send(ctx, transaction, payload)
		}
		_, err := transaction.Exec(ctx, insertBare, payload)
		return err
	})
}

// write repeats the transaction on several connections, and returns transactions per second.
func write(
	ctx context.Context, queue system, withJob bool, connections int, seconds float64,
) (float64, error) {
	var opened []*pgx.Conn
	for range connections {
		connection, err := pgx.Connect(ctx, databaseURL)
		if err != nil {
			return 0, err
		}
		defer connection.Close(ctx)
		opened = append(opened, connection)
	}

	start := time.Now().Add(warmUp)
	var count atomic.Int64
	var writers errgroup.Group
	for _, connection := range opened {
		writers.Go(func() error {
			for id := 0; time.Since(start).Seconds() < seconds; id++ {
				if err := transact(ctx, queue, connection, withJob, id); err != nil {
					return err
				}
				if time.Now().After(start) {
					count.Add(1)
				}
			}
			return nil
		})
	}

	err := writers.Wait()
	return float64(count.Load()) / time.Since(start).Seconds(), err
}
