<?php

use App\Events\TaskChanged;
use App\Http\Controllers\TokenController;
use App\Jobs\Work;
use App\Models\{Membership, Task, User};
use Illuminate\Support\Facades\{Auth, Route};

$team = function ($id) {
    abort_unless(Auth::user()?->isIn($id), 404);

    return ['team' => (object) ['id' => $id, 'tasks' => Task::where('team_id', $id)->get()]];
};

Route::post('/token', TokenController::class);
Route::get('/login', fn () => '<form method="post">'.csrf_field().'<input name="username"><input name="password"><button>Log in</button></form>');
Route::post('/login', function () {
    Auth::login(User::where('name', request('username'))->sole());
    session()->regenerate();

    return redirect('/teams/1');
});
Route::post('/logout', function () {
    Auth::logout();
    session()->invalidate();
    session()->regenerateToken();

    return redirect('/login');
});
Route::get('/teams/{id}', fn ($id) => view('team', $team($id)));
Route::get('/teams/{id}/tasks', fn ($id) => view('tasks', $team($id)));
Route::post('/teams/{id}/tasks', function ($id) use ($team) {
    $team($id);
    $task = Task::create(['team_id' => $id, 'title' => request('title')]);
    broadcast(new TaskChanged($id))->toOthers();
    dispatch(new Work($task->id));

    return view('tasks', $team($id));
});
Route::post('/teams/{id}/remove/{user}', function ($id, $user) use ($team) {
    $team($id);
    Membership::where(['team_id' => $id, 'user_id' => $user])->get()->each->delete();

    return redirect("/teams/$id");
});
