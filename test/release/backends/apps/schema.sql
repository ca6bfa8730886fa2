-- For Rails and Laravel. The Django example has its own migration, and seeds the same rows.
create table users (id integer primary key, name text, password text, remember_token text);
create table teams (id integer primary key);
create table memberships (id integer primary key, team_id integer, user_id integer);
create table tasks (id integer primary key, team_id integer, title text, percent integer default 0);
insert into users (name) values ('ann'), ('bob');
insert into teams values (1), (2);
insert into memberships (team_id, user_id) values (1, 1), (1, 2);
