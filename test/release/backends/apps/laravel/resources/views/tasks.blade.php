<ul>
  @foreach ($team->tasks as $task)
  <li>{{ $task->title }} <progress max="100" value="{{ $task->percent }}"></progress></li>
  @endforeach
</ul>
