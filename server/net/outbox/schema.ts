/** The version of the tables, and of the calls in them. */
export const OUTBOX_FORMAT = 1

/**
 * Creates the schema unless it exists. It is one statement, without `?`, `%` or `:name`, so that migration tools neither split nor
 * rewrite it.
 */
export const SCHEMA_SQL = `-- The outbox of Respcast, format ${OUTBOX_FORMAT}. It is safe to run this again.
do $respcast$
begin
  perform pg_advisory_xact_lock(hashtext('respcast.outbox'));
  if to_regclass('respcast.state') is not null then
    return;
  end if;
  -- Without the right to create schemas, "if not exists" would fail even if it exists.
  if to_regnamespace('respcast') is null then
    create schema respcast;
  end if;

  -- A server locks this row for each batch.
  create table respcast.state (
    format integer primary key,
    keys jsonb not null default '[]',
    relay text not null default '',
    batches bigint not null default 0
  );
  insert into respcast.state (format) values (${OUTBOX_FORMAT});

  -- With a larger cache, ids would not follow the order of the calls.
  create table respcast.outbox (
    id bigint generated always as identity (cache 1) primary key,
    created_at timestamptz not null default clock_timestamp(),
    call text not null
  );

  create table respcast.dead_letters (
    id bigint primary key,
    created_at timestamptz not null,
    call text not null,
    error text not null
  );

  create function respcast.send(call text) returns bigint language plpgsql as $$
  declare
    added bigint;
  begin
    insert into respcast.outbox (call) values (send.call) returning id into added;
    return added;
  end $$;

  create function respcast.publish(channel text, payload text)
  returns bigint language sql as $$
    select respcast.send(cast(json_build_object(
      'operation', 'publish', 'channel', channel, 'payload', payload) as text))
  $$;

  create function respcast.publish(channel text, payload jsonb)
  returns bigint language sql as $$
    select respcast.publish(channel, cast(payload as text))
  $$;

  create function respcast.publish(channel text, payload json)
  returns bigint language sql as $$
    select respcast.publish(channel, cast(payload as text))
  $$;

  create function respcast.emit(channel text, event text, data json)
  returns bigint language sql as $$
    select respcast.publish(channel, case when event <> '' then
      json_build_object('event', event, 'data', data) end)
  $$;

  create function respcast.emit(channel text, event text, data jsonb)
  returns bigint language sql as $$
    select respcast.emit(channel, event, cast(data as json))
  $$;

  create function respcast.emit(channel text, event text, data text default null)
  returns bigint language sql as $$
    select respcast.emit(channel, event, cast(data as json))
  $$;

  create function respcast.recheck(subject text) returns bigint language sql as $$
    select respcast.send(cast(json_build_object(
      'operation', 'recheck', 'user', subject) as text))
  $$;

  create function respcast.recheck_channel(channel text, pattern boolean default null)
  returns bigint language sql as $$
    select respcast.send(cast(json_build_object(
      'operation', 'recheckChannel', 'channel', channel, 'pattern', pattern) as text))
  $$;

  -- A long message must not make the call too large to be read.
  create function respcast.sign_out(subject text, message text default null)
  returns bigint language sql as $$
    select respcast.send(cast(json_build_object(
      'operation', 'signOut', 'user', subject, 'message', left(message, 10000)) as text))
  $$;

  -- Moves a dead letter to the end of the outbox.
  create function respcast.retry(id bigint) returns bigint language plpgsql as $$
  declare
    stored text;
  begin
    delete from respcast.dead_letters as letter where letter.id = retry.id
    returning letter.call into stored;
    if not found then
      raise exception using message = concat('there is no dead letter ', retry.id);
    end if;
    return respcast.send(stored);
  end $$;

  -- Lets a server with other token keys take over.
  create function respcast.release() returns boolean language sql as $$
    update respcast.state set keys = '[]' where format > 0 returning true
  $$;

  -- A role that can write here can publish to any channel, and sign out any user.
  revoke all on schema respcast from public;
  revoke all on all tables in schema respcast from public;
  revoke all on all functions in schema respcast from public;
end
$respcast$;
`
