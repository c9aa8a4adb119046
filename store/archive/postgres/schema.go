package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// version is the schema version. Later releases use or migrate older schemas.
const version = 1

// schemaLock is an advisory lock under which the tables are made: several nodes start at once.
const schemaLock int64 = 0x73657373_6e6f6465

// tables holds the chunks of the files of each log. They are encrypted, so PostgreSQL need not try to compress them.
const tables = `
DO $$ BEGIN
	-- CREATE SCHEMA IF NOT EXISTS asks for the right to make one anyway, and to_regnamespace may answer from an outdated cache.
	IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'sessnode') THEN CREATE SCHEMA sessnode; END IF;
END $$;
CREATE TABLE IF NOT EXISTS sessnode.version (version integer NOT NULL);
CREATE TABLE IF NOT EXISTS sessnode.log (
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	name text NOT NULL UNIQUE,            -- cluster and node
	used timestamptz NOT NULL DEFAULT now() -- when its node was last alive
);
CREATE TABLE IF NOT EXISTS sessnode.file (
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	log bigint NOT NULL REFERENCES sessnode.log ON DELETE CASCADE,
	name text NOT NULL,
	size bigint NOT NULL,                 -- of all chunks
	committed bigint NOT NULL DEFAULT 0,  -- how much of them counts
	UNIQUE (log, name)
);
CREATE TABLE IF NOT EXISTS sessnode.chunk (
	file bigint NOT NULL REFERENCES sessnode.file ON DELETE CASCADE,
	start bigint NOT NULL,                -- in the file
	data bytea NOT NULL,
	PRIMARY KEY (file, start)
);
ALTER TABLE sessnode.chunk ALTER COLUMN data SET STORAGE EXTERNAL;
-- A dropped table leaves the rows that referred to it. They are kept, and new rows must not get their ids.
DO $$ BEGIN
	IF NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = 'sessnode.file'::regclass AND contype = 'f') THEN
		PERFORM setval(pg_get_serial_sequence('sessnode.log', 'id'), greatest((SELECT max(id) FROM sessnode.log), (SELECT max(log) FROM sessnode.file)));
		ALTER TABLE sessnode.file ADD FOREIGN KEY (log) REFERENCES sessnode.log ON DELETE CASCADE NOT VALID;
	END IF;
	IF NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = 'sessnode.chunk'::regclass AND contype = 'f') THEN
		PERFORM setval(pg_get_serial_sequence('sessnode.file', 'id'), greatest((SELECT max(id) FROM sessnode.file), (SELECT max(file) FROM sessnode.chunk)));
		ALTER TABLE sessnode.chunk ADD FOREIGN KEY (file) REFERENCES sessnode.file ON DELETE CASCADE NOT VALID;
	END IF;
END $$;
INSERT INTO sessnode.version SELECT 1 WHERE NOT EXISTS (SELECT FROM sessnode.version);`

// tableSet says which tables exist.
type tableSet struct{ version, log, file, chunk bool }

var allTables = tableSet{true, true, true, true}

// findTables returns the tables that exist. It refuses those of a later release.
func findTables(ctx context.Context, tx pgx.Tx) (has tableSet, err error) {
	err = tx.QueryRow(ctx, `SELECT to_regclass('sessnode.version') IS NOT NULL, to_regclass('sessnode.log') IS NOT NULL,
		to_regclass('sessnode.file') IS NOT NULL, to_regclass('sessnode.chunk') IS NOT NULL`).Scan(&has.version, &has.log, &has.file, &has.chunk)
	if err != nil || !has.version {
		return has, err
	}
	var found int
	if err := tx.QueryRow(ctx, `SELECT coalesce(max(version), 0) FROM sessnode.version`).Scan(&found); err != nil {
		return has, err
	}
	if found > version {
		return has, fmt.Errorf("a later release created the archive tables, in version %d; this one knows %d: start that release", found, version)
	}
	return has, nil
}

// createTables creates the tables that are missing.
func createTables(ctx context.Context, tx pgx.Tx) error {
	if _, err := tx.Exec(ctx, fmt.Sprintf("SELECT pg_advisory_xact_lock(%d);", schemaLock)+tables); err != nil {
		return fmt.Errorf("create the tables of the archive: %w", err)
	}
	return nil
}
