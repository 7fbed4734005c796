"""The methods with which a job or delivery runs other jobs as its children."""

from collections.abc import Coroutine, Iterable
from typing import Any, TypeVar, Unpack, overload

from .._recording.definitions import Kind
from .child_step import ChildOptions, ChildStep
from .children import Children
from .step_methods import StepMethods

A = TypeVar("A")
R = TypeVar("R")


class ChildMethods(StepMethods):
    def _tenant(self) -> str:
        raise NotImplementedError

    @overload
    def call(
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call(
        self,
        name: str,
        kind: Kind[A, R],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Any: ...
    def call(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = None,
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Any:
        """Enqueues a child job once, and returns its output or raises `ChildFailed`.

        Raises `Suspended` until the child has ended. The output is read as `model`, or else as the
        return type of the kind's handler.
        """
        children = self._children(ChildStep(name, kind, [arguments], model, options))
        [output] = children.outputs()
        return output

    @overload
    async def call_async(
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async(
        self,
        name: str,
        kind: Kind[A, R],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Any: ...
    async def call_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = None,
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Any:
        """Like `call`, in a coroutine."""
        children = await self._children_async(ChildStep(name, kind, [arguments], model, options))
        [output] = await children.outputs_async()
        return output

    @overload
    def map(
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        items: Iterable[A],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    def map(
        self, name: str, kind: Kind[A, R], items: Iterable[A], **options: Unpack[ChildOptions]
    ) -> Children[R]: ...
    @overload
    def map(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    def map(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]: ...
    def map(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]:
        """Enqueues a child job for each of up to 100,000 items once, and returns their results.

        Raises `Suspended` until all have ended. A failed child raises nothing here. Outputs are
        read as `model`, or else as the return type of the kind's handler.
        """
        return self._children(ChildStep(name, kind, items, model, options))

    @overload
    async def map_async(
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        items: Iterable[A],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    async def map_async(
        self, name: str, kind: Kind[A, R], items: Iterable[A], **options: Unpack[ChildOptions]
    ) -> Children[R]: ...
    @overload
    async def map_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    async def map_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]: ...
    async def map_async(
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]:
        """Like `map`, in a coroutine."""
        return await self._children_async(ChildStep(name, kind, items, model, options))

    def _children(self, step: ChildStep) -> Children[Any]:
        with self._new_step() as lease:
            return step.run(lease, self._tenant(), self.raise_if_interrupted)

    async def _children_async(self, step: ChildStep) -> Children[Any]:
        with self._new_step() as lease:
            return await step.run_async(lease, self._tenant(), self.raise_if_interrupted)
