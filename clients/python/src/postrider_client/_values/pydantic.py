"""Lets a pydantic model read what it wrote.

A model is written as pydantic writes it for other programs: with serialization aliases, computed
fields and the content of `Json` fields. Its validation expects none of these, so the JSON is first
rearranged along the model's core schema. Writing it differently would change what webhooks and
other languages receive.
"""

import functools
from collections.abc import Mapping
from typing import Any

from .json import dumps

Schema = Mapping[str, Any]
Path = list[str | int]


def readable(model: Any, value: Any) -> Any:
    """Returns the JSON in the form that the model's validation expects."""
    if not getattr(model, "__pydantic_complete__", False) and hasattr(model, "model_rebuild"):
        model.model_rebuild()

    if is_read_as_written(model):
        return value
    return Rearrangement({}).of(value, model.__pydantic_core_schema__, {})


@functools.lru_cache(maxsize=1024)
def is_read_as_written(model: Any) -> bool:
    nodes = [getattr(model, "__pydantic_core_schema__", None)]
    for node in nodes:
        if isinstance(node, list | tuple):
            nodes.extend(node)
        elif isinstance(node, dict):
            nodes.extend(node.values())
            if (
                node.get("validation_alias") != node.get("serialization_alias")
                or node.get("validate_by_alias") is False
                or node.get("computed_fields")
                or node.get("type") == "json"
            ):
                return False
    return True


class Rearrangement:
    """One pass over a JSON value. It leaves whatever does not fit for the validation to refuse."""

    def __init__(self, definitions: dict[str, Schema]) -> None:
        self._definitions = definitions
        # How well the value fits the schema, to choose among the members of a union.
        self._fit = 0

    def of(self, value: Any, schema: Schema, config: Schema) -> Any:
        config = schema.get("config", config)

        match schema["type"], value:
            case "definitions", _:
                self._definitions |= {each["ref"]: each for each in schema["definitions"]}
            case "definition-ref", _:
                return self.of(value, self._definitions[schema["schema_ref"]], config)
            case "nullable", None:
                return None
            case "literal", _:
                self._fit += value in schema["expected"]
            case "json", _ if not isinstance(value, str):
                return dumps(self._inner(value, schema, "schema", config))
            case "model-fields" | "typed-dict" | "dataclass-args", dict():
                return self._fields(value, schema, config)
            case "dict", dict():
                inner = functools.partial(self._inner, schema=schema, config=config)
                return {key: inner(item, name="values_schema") for key, item in value.items()}
            case _, list() if "items_schema" in schema:
                return self._items(value, schema["items_schema"], config)
            case "union" | "tagged-union", _:
                return self._union(value, schema["choices"], config)
            case "json-or-python", _:
                return self.of(value, schema["json_schema"], config)
            case "lax-or-strict", _:
                return self.of(value, schema["lax_schema"], config)
            case "chain", _:
                return self.of(value, schema["steps"][0], config)

        return self._inner(value, schema, "schema", config)

    def _inner(self, value: Any, schema: Schema, name: str, config: Schema) -> Any:
        return self.of(value, schema[name], config) if name in schema else value

    def _items(self, items: list[Any], schemas: Schema | list[Schema], config: Schema) -> Any:
        """A tuple has a schema for each position, of which the last may repeat."""
        if not (by_position := schemas if isinstance(schemas, list) else [schemas]):
            return items

        last = len(by_position) - 1
        return [self.of(item, by_position[min(n, last)], config) for n, item in enumerate(items)]

    def _union(self, value: Any, choices: Any, config: Schema) -> Any:
        results = []
        for choice in choices.values() if isinstance(choices, dict) else choices:
            # A choice may come with a label.
            schema = choice[0] if isinstance(choice, tuple) else choice
            trial = Rearrangement(self._definitions)
            results.append((trial.of(value, schema, config), trial._fit))

        result, fit = max(results, key=lambda each: each[1])
        self._fit += fit
        return result

    def _fields(self, value: dict[str, Any], schema: Schema, config: Schema) -> Any:
        fields = schema["fields"]
        if isinstance(fields, list):
            fields = {each["name"]: each for each in fields}

        # Ignored keys stay, because a validator may look for them.
        extra = schema.get("extra_behavior") or config.get("extra_fields_behavior", "ignore")
        result = dict(value)
        for computed in schema.get("computed_fields") or () if extra != "ignore" else ():
            result.pop(computed.get("alias") or computed["property_name"], None)

        for name, field in fields.items():
            key = field.get("serialization_alias") or name
            if key not in value:
                continue
            self._fit += 1
            item = self.of(value[key], field["schema"], config)

            paths = validation_paths(name, field, config)
            if [key] in paths:
                result[key] = item
            elif not any(path[0] in value for path in paths):
                if extra != "ignore":
                    result.pop(key, None)
                result = with_item(result, min(paths, key=len), item)
        return result


def validation_paths(name: str, field: Schema, config: Schema) -> list[Path]:
    """Returns the places where the validation looks for a field."""
    alias = field.get("validation_alias")
    if alias is None or config.get("validate_by_alias") is False:
        return [[name]]

    if isinstance(alias, str):
        alias = [alias]
    paths: list[Path] = alias if isinstance(alias[0], list) else [alias]
    reads_name = config.get("validate_by_name") or config.get("populate_by_name")
    return [*paths, [name]] if reads_name else paths


def with_item(container: Any, path: Path, item: Any) -> Any:
    """Returns a copy with the item at this path, and makes the objects and arrays on the way."""
    if not path:
        return item

    key, *rest = path
    if isinstance(key, str):
        fields = container if isinstance(container, dict) else {}
        return {**fields, key: with_item(fields.get(key), rest, item)}

    items = list(container) if isinstance(container, list) else []
    items += [None] * (max(key + 1, -key) - len(items))
    items[key] = with_item(items[key], rest, item)
    return items
