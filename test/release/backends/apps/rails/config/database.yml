production:
  adapter: sqlite3
  database: db.sqlite3
  timeout: 10000
