$team = function ($id) {
    App\Models\Membership::of(auth()->user(), $id)->firstOrFail();

    return ['team' => (object) ['id' => $id, 'tasks' => App\Models\Task::where('team_id', $id)->get()]];
};

Route::get('/login', fn () => '<form method="post">'.csrf_field().'<input name="username"><input name="password"><button>Log in</button></form>')->name('login');
Route::post('/login', function () {
    abort_unless(auth()->attempt(['name' => request('username'), 'password' => request('password')]), 422);
    session()->regenerate();

    return redirect()->intended('/teams/1');
});
Route::middleware('auth')->group(function () use ($team) {
    Route::post('/logout', function () {
        auth()->logout();
        session()->invalidate();
        session()->regenerateToken();

        return redirect('/login');
    });
    Route::get('/teams/{id}', fn ($id) => view('team', $team($id)));
    Route::get('/teams/{id}/tasks', fn ($id) => view('tasks', $team($id)));
    Route::post('/teams/{id}/tasks', function ($id) use ($team) {
        $team($id);
        $task = App\Models\Task::create(['team_id' => $id, 'title' => request('title')]);
        broadcast(new App\Events\TaskChanged($id))->toOthers();
        dispatch(new App\Jobs\Work($task->id));

        return view('tasks', $team($id));
    });
    Route::post('/teams/{id}/remove/{user}', function ($id, $user) use ($team) {
        $team($id);
        App\Models\Membership::where(['team_id' => $id, 'user_id' => $user])->get()->each->delete();

        return redirect("/teams/$id");
    });
});
