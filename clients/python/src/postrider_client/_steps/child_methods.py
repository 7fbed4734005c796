"""The methods with which a job or delivery runs other jobs as its children."""

from collections.abc import Coroutine, Iterable
from typing import Any, Unpack, overload

from .._recording.definitions import Kind
from .child_step import ChildOptions, ChildStep
from .children import Children
from .step_methods import StepMethods


class ChildMethods(StepMethods):
    def _tenant(self) -> str:
        raise NotImplementedError

    @overload
    def call[A, R](
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call[A, R](
        self,
        name: str,
        kind: Kind[A, R],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call[A, R](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    def call[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Any: ...
    def call[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = None,
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Any:
        """Runs another job as a child of this one, and returns the child's output.

        The child is enqueued exactly once, with this job's tenant, and runs under the policy of its
        own kind. Until it has ended, this job is suspended and needs no worker. Every run must ask
        for the same child, so keep the current time and random values out of its arguments.

        ```python
        try:
            label = job.call("label", print_label, Parcel(order_id=42))
        except ChildFailed:
            job.step("alert", alert_staff, 42)
        ```

        Args:
            name: Identifies the call among the job's steps.
            kind: The child's `JobKind`, or the name of a kind that is declared elsewhere.
            arguments: The child's arguments; `{}` by default.
            model: The type to read the output as. By default it is the return type of the kind's
                handler, or plain JSON if `kind` is a name.
            **options: The child's key, a delay and more; see `ChildOptions`.

        Raises:
            Suspended: The child has not ended. Let it end the handler.
            ChildFailed: The child was discarded or cancelled. Unless you catch this, the parent is
                discarded too.
            InvalidError: The arguments or the output do not fit their types, or an option is
                unknown.
            StepError: The engine refused the call, for example because the kind is not declared.
        """
        children = self._children(ChildStep(name, kind, [arguments], model, options))
        [output] = children.outputs()
        return output

    @overload
    async def call_async[A, R](
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async[A, R](
        self,
        name: str,
        kind: Kind[A, R],
        arguments: A | None = ...,
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async[A, R](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> R: ...
    @overload
    async def call_async[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = ...,
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Any: ...
    async def call_async[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        arguments: A | None = None,
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Any:
        """Runs another job as a child of this one, and returns the child's output.

        It is `call` for a coroutine, with the same arguments and errors.
        """
        children = await self._children_async(ChildStep(name, kind, [arguments], model, options))
        [output] = await children.outputs_async()
        return output

    @overload
    def map[A, R](
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        items: Iterable[A],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    def map[A, R](
        self, name: str, kind: Kind[A, R], items: Iterable[A], **options: Unpack[ChildOptions]
    ) -> Children[R]: ...
    @overload
    def map[A, R](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    def map[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]: ...
    def map[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]:
        """Runs a child job for each item, and returns their results once all have ended.

        The children are enqueued exactly once, with this job's tenant, and run on any worker.
        Meanwhile this job is suspended. A failed child raises nothing here: the result has a
        `ChildFailed` in its place.

        Every run must ask for the same items, so read them in a step if they can change:

        ```python
        customers = job.step("list", unbilled_customers, model=list[int])
        invoices = job.map("invoices", send_invoice, customers)
        print(invoices.failed, "of", len(invoices), "have failed")
        ```

        Args:
            name: Identifies the call among the job's steps.
            kind: The children's `JobKind`, or the name of a kind that is declared elsewhere.
            items: The arguments of each child: up to 100,000, with 64 MiB in all.
            model: The type to read each output as. By default it is the return type of the kind's
                handler, or plain JSON if `kind` is a name.
            **options: Options that all children get; see `ChildOptions`.

        Raises:
            Suspended: Some children have not ended. Let it end the handler.
            Discard: The items are too many or too large.
            InvalidError: An item does not fit the kind, `items` is a string or a dictionary, or an
                option is unknown.
            StepError: The engine refused the call, for example because the kind is not declared.
        """
        return self._children(ChildStep(name, kind, items, model, options))

    @overload
    async def map_async[A, R](
        self,
        name: str,
        kind: Kind[A, Coroutine[Any, Any, R]],
        items: Iterable[A],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    async def map_async[A, R](
        self, name: str, kind: Kind[A, R], items: Iterable[A], **options: Unpack[ChildOptions]
    ) -> Children[R]: ...
    @overload
    async def map_async[A, R](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: type[R],
        **options: Unpack[ChildOptions],
    ) -> Children[R]: ...
    @overload
    async def map_async[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = ...,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]: ...
    async def map_async[A](
        self,
        name: str,
        kind: Kind[A, Any] | str,
        items: Iterable[A],
        *,
        model: Any = None,
        **options: Unpack[ChildOptions],
    ) -> Children[Any]:
        """Runs a child job for each item, and returns their results once all have ended.

        It is `map` for a coroutine, with the same arguments and errors. Read the results with
        `async for`, or with `Children.outputs_async`.
        """
        return await self._children_async(ChildStep(name, kind, items, model, options))

    def _children(self, step: ChildStep) -> Children[Any]:
        with self._new_step() as lease:
            return step.run(lease, self._tenant(), self.raise_if_interrupted)

    async def _children_async(self, step: ChildStep) -> Children[Any]:
        with self._new_step() as lease:
            return await step.run_async(lease, self._tenant(), self.raise_if_interrupted)
