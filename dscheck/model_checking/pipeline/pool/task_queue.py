"""The tasks that wait for a worker."""

from collections import deque
from collections.abc import Iterable
from typing import Any

from dscheck.model_checking.pipeline.pool.tasks import Place, Task


class TaskQueue:
    """Tasks by their place. A worker stays with its context, since it would have to read another one first."""

    def __init__(self) -> None:
        self.shared: dict[int, deque[Task[Any]]] = {}  # by the identity of the context
        self.alone: deque[Task[Any]] = deque()
        self.for_parent: list[Task[Any]] = []

    def add(self, tasks: Iterable[Task[Any]]) -> None:
        """Add tasks at the end."""
        for task in tasks:
            if task.place is Place.SHARED:
                self.shared.setdefault(id(task.context), deque()).append(task)
            else:
                (self.alone if task.place is Place.ALONE else self.for_parent).append(task)

    def next_for(self, context: object, contexts: Iterable[object]) -> Task[Any]:
        """Return a shared task of this context, or else of one that is not among `contexts`, or else any."""
        if tasks := self.shared.get(id(context)):
            return tasks[0]
        taken = set(map(id, contexts))
        untaken = (tasks for key, tasks in self.shared.items() if key not in taken)
        return next(untaken, next(iter(self.shared.values())))[0]

    def remove(self, task: Task[Any]) -> None:
        """Remove a task that a worker has taken."""
        if task.place is Place.ALONE:
            self.alone.remove(task)
            return
        self.shared[id(task.context)].remove(task)
        if not self.shared[id(task.context)]:
            del self.shared[id(task.context)]

    def all(self) -> list[Task[Any]]:
        """Return all tasks."""
        return [*self.for_parent, *(task for tasks in self.shared.values() for task in tasks), *self.alone]
