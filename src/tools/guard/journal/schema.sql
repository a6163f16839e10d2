-- Format version 5. The fields are documented in record.rs. Times are microseconds since the Unix epoch.
CREATE TABLE calls (
    id               INTEGER PRIMARY KEY AUTOINCREMENT,
    server           TEXT NOT NULL, -- a digest of the server's command line
    server_name      TEXT NOT NULL,
    tool             TEXT NOT NULL,
    operation        TEXT NOT NULL,
    identity         TEXT,
    key              TEXT,
    directory        INTEGER,
    state            TEXT NOT NULL,
    is_strict        INTEGER NOT NULL,
    started_at       INTEGER NOT NULL,
    task             TEXT,
    sender           INTEGER NOT NULL,
    send             INTEGER NOT NULL,
    is_resent        INTEGER NOT NULL,
    overdue_at       INTEGER NOT NULL,
    waiter           INTEGER NOT NULL,
    attempt          INTEGER NOT NULL,
    deadline         INTEGER NOT NULL,
    was_abandoned    INTEGER NOT NULL,
    seen_at          INTEGER,
    held_until       INTEGER,
    replay_until     INTEGER,
    environment_salt INTEGER,
    environment_hash INTEGER,
    inputs           TEXT,
    has_failed_key   INTEGER NOT NULL,
    task_expires_at  INTEGER,
    was_shown        INTEGER NOT NULL,
    warnings         TEXT NOT NULL, -- a JSON array
    relevant_until   INTEGER NOT NULL,
    expires_at       INTEGER,
    arguments        TEXT NOT NULL,
    response         TEXT,
    sdk_cancelled    INTEGER NOT NULL,
    copy_waiter      INTEGER,
    was_followed     INTEGER NOT NULL,
    repeats_slow     INTEGER NOT NULL,
    requested_at     INTEGER NOT NULL,
    others_until     INTEGER NOT NULL,
    repeated_until   INTEGER
) STRICT;
CREATE INDEX calls_by_identity ON calls (server, tool, identity) WHERE identity IS NOT NULL;
CREATE INDEX calls_by_task ON calls (server, task) WHERE task IS NOT NULL;
CREATE INDEX calls_by_expiry ON calls (expires_at) WHERE expires_at IS NOT NULL;
CREATE INDEX calls_by_replay ON calls (server) WHERE replay_until IS NOT NULL;
-- Of the following indexes, a call that simply succeeds enters only the first. See search.rs.
CREATE INDEX calls_by_doubt ON calls (others_until, tool);
CREATE INDEX calls_by_operation ON calls (tool, operation, relevant_until) WHERE relevant_until > others_until;
CREATE INDEX calls_by_warning ON calls (server, tool, relevant_until) WHERE warnings != '[]';
CREATE INDEX calls_by_repeated_warning ON calls (repeated_until) WHERE repeated_until IS NOT NULL;
CREATE INDEX calls_awaiting_other_call ON calls (coalesce(directory, -1))
    WHERE relevant_until > others_until AND NOT was_followed;
CREATE INDEX calls_awaiting_fix ON calls (server, coalesce(directory, -1))
    WHERE held_until IS NOT NULL AND seen_at IS NOT NULL AND state != 'accepted' AND state != 'disputed';
