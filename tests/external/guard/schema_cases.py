"""Generates output schemas and results for schemas.py. A seed always gives the same ones."""

import random
from typing import Any, NamedTuple

Schema = dict[str, Any]


class Tool(NamedTuple):
    schema: Schema | None
    results: list[Any]


class Field(NamedTuple):
    """A schema, and values on both sides of its limits."""

    schema: Any
    values: list[Any]


DRAFT_7 = "http://json-schema.org/draft-07/schema#"
DRAFTS = [
    *[None, DRAFT_7] * 3,
    "http://json-schema.org/draft-04/schema#",
    "http://json-schema.org/draft-06/schema",
    "https://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2019-09/schema",
    "https://json-schema.org/draft/2020-12/schema",
]
NEWER_DRAFTS = [None, None, None, "https://json-schema.org/draft/2019-09/schema", "http://json-schema.org/draft/2019-09/schema#"]
STRING, INTEGER = {"type": "string"}, {"type": "integer"}
UUID = "0b986fcd-627b-439f-96f1-0638e2eb50f6"
TIMES = ["10:00:00Z", "10:00:00.123456+01:00", "10:00:00+0000", "10:00:00-05", "10:00:00", "24:00:00Z"]
STAMPS = [*(f"2026-03-02T{time}" for time in TIMES), "2026-03-02 10:00:00Z", "2026-02-30T10:00:00Z"]
LINKS = ["https://shop.test/a?b=1#c", "https://shop.test?b", "http://localhost/", "https://shop.test/é", "/n/1", "a b", "a:"]
FORMATS = {
    "date": ["2026-03-31", "2024-02-29", "2100-02-29", "2026-04-31"],
    "time": TIMES,
    "iso-time": TIMES,
    "date-time": STAMPS,
    "iso-date-time": STAMPS,
    "duration": ["P1DT2H", "P2W", "PT1H5S", "PT", "PT0.5S"],
    "email": ["desk+1@shop.test", "root@localhost", '"a b"@shop.test', "a..b@shop.test"],
    "hostname": ["shop.test", "shop.test.", "a_b.test"],
    "ipv4": ["192.0.2.1", "192.0.2.01"],
    "ipv6": ["2001:db8::1", "::ffff:192.0.2.1", "::1%eth0"],
    "uri": LINKS,
    "uri-reference": LINKS,
    "url": LINKS,
    "uri-template": ["/notes/{id}{?a,b}", "/{a.b}", "/{"],
    "uuid": [UUID, f"urn:uuid:{UUID}", UUID.replace("-", "")],
    "json-pointer": ["/a/~0", "a"],
    "relative-json-pointer": ["1/a", "01"],
    "json-pointer-uri-fragment": ["#/a", "/a"],
    "regex": ["^[a-z]+(b|c){2}$", "(", "(?P<a>b)"],
    "byte": ["YWI=", "YWJj\nYWI=", "a-b_", "YWI"],
    "int32": [7, 2**31, 1.5],
    "int64": [2**62, 1.5],
    "double": [1.5],
    "currency": ["EUR"],
}
PATTERNS = {
    r"^\w+-\d+$": ["a-1", "é-1", "a-٣", "a-1\n"],
    r"^\W\D$": ["-é", "éa", "-٣"],
    r"^\S+$": ["é", "a\u2009b", "a\x1fb", "a\ufeffb"],
    r"^.{1,3}$": ["éé", "a\rb", "a\u2028"],
    r"\bb": ["a b", "éb"],
    r"^(?!\.)(?!.*\.\.)[a-z.]+@[a-z.]+$": ["a.b@shop.test", ".a@shop.test", "a..b@shop.test"],
    r"^(?=.*[0-9)])[a-z0-9]+$": ["a1", "a"],
}
TEXTS = [Field({"format": name}, values) for name, values in FORMATS.items()]
TEXTS += [Field({"pattern": pattern}, values) for pattern, values in PATTERNS.items()]

OBJECTS, LISTS = [{}, {"a": 1}, {"a": "x", "b": 1}], [[], ["a"], ["a", 1], [1, 1.0]]
KEYWORDS = [
    Field({**STRING, "nullable": True}, ["a", None, 1]),
    Field({"type": ["string", "null"]}, ["a", None]),
    Field(INTEGER, [1, 1.0, 1.5, True]),
    Field({"enum": ["open", 1]}, ["open", 1.0, True]),
    Field({"const": 2**53}, [2**53 + 1, 1]),
    Field({"minimum": 0, "maximum": 2**53}, [0, -1, 2**53 + 1]),
    Field({"exclusiveMinimum": 0}, [0, 2**60]),
    Field({"multipleOf": 0.01}, [0.5, 0.07, 1e21]),
    Field({"multipleOf": 2}, [4, 2**53 + 1]),
    Field({"maxLength": 1}, ["😀", "ab"]),
    Field({"uniqueItems": True}, [*LISTS, [2**53, 2**53 + 1]]),
    Field({"prefixItems": [STRING]}, LISTS),
    Field({"prefixItems": [STRING], "items": INTEGER}, LISTS),
    Field({"prefixItems": [STRING], "unevaluatedItems": False}, LISTS),
    Field({"items": [STRING], "additionalItems": False}, LISTS),
    Field({"contains": INTEGER, "minContains": 0, "maxContains": 1}, LISTS),
    Field({"properties": {"a": {}}, "additionalProperties": False}, OBJECTS),
    Field({"allOf": [{"properties": {"a": {}}}], "unevaluatedProperties": False}, OBJECTS),
    Field({"patternProperties": {r"^\w$": INTEGER}}, [*OBJECTS, {"é": "x"}]),
    Field({"propertyNames": {"const": "a"}}, OBJECTS),
    Field({"dependencies": {"a": ["b"]}}, OBJECTS),
    Field({"dependentRequired": {"a": ["b"]}}, OBJECTS),
    Field({"dependentSchemas": {"a": {"minProperties": 2}}}, OBJECTS),
    Field({"properties": {"constructor": STRING}}, [{}, {"constructor": "a"}]),
    Field({"$ref": "#/definitions/text", "maxLength": 1}, ["a", "ab", 1]),
    Field({"anyOf": [{"$ref": "#"}, {"type": "null"}]}, [None, {"value": None}, {"value": 1}]),
    Field({"anyOf": [{"format": "date"}, {"format": "date-time"}]}, ["2026-03-02", STAMPS[0], "today"]),
    Field({"oneOf": [{"format": "date"}, {"format": "date-time"}]}, ["2026-03-02"]),
]

# An SDK or the guard cannot compile these.
ODD_PATTERNS = [r"^\p{L}$", "(?<n>a)", "(?P<n>a)", "(?i)A", r"a\Z", r"a\z", r"^(a)\1?$", "a(?!b)", "(?<=a+)b", "^(?!a)b|a"]
ODD_PATTERNS += ["(", "[[:alpha:]]", r"[\w-.]", r"\u{61}", r"a\-?", "a**", "^a{1, 2}$", "(x{1000}){1000}", "a|" * 600 + "a"]
ODD_SCHEMAS = [
    *({"pattern": pattern} for pattern in ODD_PATTERNS),
    {"type": "text"},
    {"required": True},
    {"required": ["a", "a"]},
    {"description": None},
    {"examples": "a"},
    {"minLength": "1"},
    {"minimum": 0, "exclusiveMinimum": True},
    {"anyOf": []},
    {"enum": []},
    {"nullable": True},
    {"properties": {"a": "string"}},
    {"definitions": {"unused": {"type": "text"}}},
    {"definitions": {"unused": {"pattern": r"\p{L}"}}},
    {"$ref": "#/definitions/missing"},
    {"$ref": "urn:example:elsewhere"},
    {"allOf": [{"$ref": "#/properties/value"}]},
    {"$ref": "#short", "$defs": {"short": {"$anchor": "short", "maxLength": 1}}},
    {"$id": "urn:example:inner", "allOf": [{"$ref": "#/definitions/text"}], "definitions": {"text": {"maxLength": 1}}},
    {"$dynamicRef": "#/definitions/text"},
    {"$schema": DRAFT_7, "maxLength": 1},
]
ODD = [Field(schema, ["a", "ab"]) for schema in ODD_SCHEMAS]
ODD.append(Field({"format": "date", "formatMinimum": "2026-01-01"}, ["2025-01-01", "2027-01-01"]))

NOTES = {"audience": ["user"], "priority": 0.5, "lastModified": "2026-03-02T10:00:00Z"}
ICON = {"src": "a:b", "mimeType": "image/png", "sizes": ["any"], "theme": "dark"}
BLOCKS = [
    {"type": "text", "text": "Saved", "annotations": NOTES, "_meta": {}},
    {"type": "image", "data": "YWI=", "mimeType": "image/png"},
    {"type": "resource", "resource": {"uri": "a:b", "text": "a", "mimeType": "text/plain"}},
    {"type": "resource", "resource": {"uri": "a:b", "blob": "YWI"}},
    {"type": "resource_link", "uri": "a:b", "name": "a", "title": "A", "size": 1, "icons": [ICON]},
]


def tool_for(field: Field, draft: str | None = None, **keywords: str) -> Tool:
    schema = {"type": "object", "properties": {"value": field.schema}, "definitions": {"text": STRING}, **keywords}
    if draft:
        schema["$schema"] = draft
    return Tool(schema, [{"content": [], "structuredContent": {"value": value}} for value in field.values])


def with_typos(field: Field, count: int, rng: random.Random) -> Field:
    typos = []
    for text in map(str, rng.choices(field.values, k=count)):
        at = rng.randrange(len(text) + 1)
        typos.append(text[:at] + rng.choice(["", *"09aTZ:/.-+@%#~={[\\ \né"]) + text[at + rng.randrange(2) :])
    return Field(field.schema, field.values + typos)


def combined(depth: int, rng: random.Random) -> Field:
    if depth == 0:
        return rng.choice(rng.choice([TEXTS, KEYWORDS, KEYWORDS]))
    first, second = combined(depth - 1, rng), combined(0, rng)
    values = rng.choices(first.values, k=2) + rng.choices(second.values, k=1)
    choices = [
        *(Field({keyword: [first.schema, second.schema]}, values) for keyword in ["allOf", "anyOf", "oneOf"]),
        Field({**first.schema, **second.schema}, values),
        Field({"not": first.schema}, values),
        Field({"if": first.schema, rng.choice(["then", "else"]): second.schema}, values),
        Field({rng.choice(["items", "contains"]): first.schema}, [[value] for value in values]),
        Field({"additionalProperties": first.schema}, [{"a": value} for value in values]),
    ]
    return rng.choice(choices)


def below_newer_keyword(rng: random.Random) -> Field:
    """Only version 2 of the TypeScript SDK checks a format below a keyword of 2019-09 or 2020-12."""
    schema, values = combined(rng.randint(0, 1), rng) if rng.randrange(2) else rng.choice(TEXTS)
    lists, objects = [[value, values[0]] for value in values], [{"a": value} for value in values]
    choices = [
        Field({"prefixItems": [schema]}, lists),
        Field({"unevaluatedItems": schema}, lists),
        Field({"contains": schema, "minContains": 2}, lists),
        Field({"contains": schema, "maxContains": 1}, lists),
        Field({"unevaluatedProperties": schema}, objects),
        Field({"dependentSchemas": {"a": {"properties": {"a": schema}}}}, objects),
    ]
    return rng.choice(choices)


def partly_evaluated(rng: random.Random) -> Field:
    """Validators disagree about the members and items that conditional keywords have evaluated."""
    members = [{"properties": {name: kind}} for name in "ab" for kind in [STRING, INTEGER]]
    of_object: list[Schema] = [*members, {"required": ["b"]}, {"patternProperties": {"^b": {}}}, {"additionalProperties": INTEGER}]
    of_list: list[Schema] = [{"prefixItems": [STRING]}, {"prefixItems": [{}, INTEGER]}, {"items": INTEGER}, {"contains": INTEGER}]
    keyword, leaves, values = rng.choice([("unevaluatedProperties", of_object, OBJECTS), ("unevaluatedItems", of_list, LISTS)])

    schema = rng.choice(leaves)
    for _ in range(rng.randint(1, 2)):
        other = rng.choice(leaves)
        choices: list[Schema] = [
            *({union: rng.sample([schema, other], 2)} for union in ["allOf", "anyOf", "oneOf"]),
            {**schema, **other},
            {"if": schema},
            {"if": schema, rng.choice(["then", "else"]): other},
            {**schema, "dependentSchemas": {"b": other}},
        ]
        schema = rng.choice(choices)
    return Field({**schema, keyword: False}, list(values))


def damaged(value: Any) -> list[Any]:
    """Every copy of a value in which one member is missing or replaced."""
    if isinstance(value, list):
        return [[copy] for item in value for copy in damaged(item)]
    if not isinstance(value, dict):
        return []
    copies = []
    for name, member in value.items():
        copies.append({key: kept for key, kept in value.items() if key != name})
        copies += [{**value, name: other} for other in [None, 1.5, "a-b", *damaged(member)]]
    return copies


def generate(seed: int, scale: int) -> dict[str, list[Tool]]:
    rng = random.Random(seed)
    results = [{"content": [block]} for block in BLOCKS] + [{"content": [], "isError": False, "structuredContent": {}}]
    results.append({"content": [], "_meta": {"progressToken": 1, "io.modelcontextprotocol/related-task": {"taskId": "t"}}})
    shared_id = [tool_for(Field({"const": name}, [name]), **{"$id": "urn:example:result"}) for name in "ab"]
    return {
        "Formats and patterns": [tool_for(with_typos(field, 3 * scale, rng)) for field in TEXTS],
        "Other keywords": [tool_for(field, draft) for field in KEYWORDS for draft in [None, DRAFT_7]] + shared_id,
        "Combinations, in five drafts": [
            tool_for(combined(rng.randint(1, 2), rng), rng.choice(DRAFTS)) for _ in range(100 * scale)
        ],
        "Keywords of 2019-09 and 2020-12": [
            tool_for(field(rng), rng.choice(NEWER_DRAFTS)) for field in [below_newer_keyword, partly_evaluated] * 40 * scale
        ],
        "Schemas that an SDK or the guard cannot compile": [tool_for(field) for field in ODD],
        "Damaged results without a schema": [Tool(None, [result, *damaged(result)]) for result in results],
    }
