<!doctype html>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/style.css">
<script defer src="/htmx.js"></script>
<h1>Laravel</h1>
<form hx-post="/teams/1/tasks" hx-target="respcast-channel">@csrf <input name="title"> <button>Add</button></form>
<form method="post" action="/logout">
  @csrf <button>Log out</button> <button formaction="/teams/1/remove/2">Remove bob</button>
</form>
