-- From format version 4 to 5. Version 4 did not record which calls another call had followed, so none counts as
-- followed. The guard then computes `others_until` for each call.
ALTER TABLE calls ADD COLUMN sdk_cancelled INTEGER NOT NULL DEFAULT 0;
ALTER TABLE calls ADD COLUMN copy_waiter INTEGER;
ALTER TABLE calls ADD COLUMN was_followed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE calls ADD COLUMN repeats_slow INTEGER NOT NULL DEFAULT 0;
ALTER TABLE calls ADD COLUMN requested_at INTEGER NOT NULL DEFAULT 0;
ALTER TABLE calls ADD COLUMN others_until INTEGER NOT NULL DEFAULT 0;
ALTER TABLE calls ADD COLUMN repeated_until INTEGER;
DROP INDEX calls_by_tool;
DROP INDEX calls_by_hold;
CREATE INDEX calls_by_doubt ON calls (others_until, tool);
CREATE INDEX calls_by_operation ON calls (tool, operation, relevant_until) WHERE relevant_until > others_until;
CREATE INDEX calls_by_warning ON calls (server, tool, relevant_until) WHERE warnings != '[]';
CREATE INDEX calls_by_repeated_warning ON calls (repeated_until) WHERE repeated_until IS NOT NULL;
CREATE INDEX calls_awaiting_other_call ON calls (coalesce(directory, -1))
    WHERE relevant_until > others_until AND NOT was_followed;
CREATE INDEX calls_awaiting_fix ON calls (server, coalesce(directory, -1))
    WHERE held_until IS NOT NULL AND seen_at IS NOT NULL AND state != 'accepted' AND state != 'disputed';
