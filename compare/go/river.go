// River on pgx, with COPY for batches and the worker's settings of its own benchmark.

package main

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

const (
	// River has no default for the number of workers, so this is the number in its examples.
	usualWorkers = 100
	tunedWorkers = 2000
)

// River would otherwise log to standard output, which carries the adapter's answers.
var logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))

// Kind makes an order the arguments of a job.
func (order) Kind() string { return "ship" }

type system struct {
	client *river.Client[pgx.Tx]
}

func open(ctx context.Context) (system, error) {
	pool, err := pgxpool.New(ctx, databaseURL)
	if err != nil {
		return system{}, err
	}

	config := river.Config{
		Logger:  logger,
		Queues:  map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: usualWorkers}},
		Workers: river.NewWorkers(),
	}
	if !usesDefaults {
		config.Queues[river.QueueDefault] = river.QueueConfig{MaxWorkers: tunedWorkers}
		config.FetchCooldown = 2 * time.Millisecond
		config.FetchPollInterval = 20 * time.Millisecond
	}
	river.AddWorker(config.Workers, river.WorkFunc(ship))

	client, err := river.NewClient(riverpgxv5.New(pool), &config)
	return system{client}, err
}

func ship(_ context.Context, job *river.Job[order]) error {
	handle(job.Args)
	return nil
}

func (queue system) install(ctx context.Context) error {
	migrator, err := rivermigrate.New(queue.client.Driver(), &rivermigrate.Config{Logger: logger})
	if err != nil {
		return err
	}

	_, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, nil)
	return err
}

func (queue system) send(ctx context.Context, transaction pgx.Tx, payload order) error {
	_, err := queue.client.InsertTx(ctx, transaction, payload, nil)
	return err
}

func (queue system) sendBatch(ctx context.Context, size int) error {
	jobs := make([]river.InsertManyParams, size)
	for id := range jobs {
		jobs[id].Args = newOrder(id)
	}

	_, err := queue.client.InsertManyFast(ctx, jobs)
	return err
}

func (queue system) work(ctx context.Context) error {
	return queue.client.Start(ctx)
}
