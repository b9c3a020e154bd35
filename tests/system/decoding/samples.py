"""Small values and schemas in the style of Kubernetes."""

METADATA = "optional .k8s.io.apimachinery.pkg.apis.meta.v1.ObjectMeta metadata = 1;"
SCHEMAS = {
    "meta": "package k8s.io.apimachinery.pkg.apis.meta.v1; message ObjectMeta { optional string name = 1; optional string namespace = 3; }",
    "core": f"""package k8s.io.api.core.v1; import "meta/generated.proto";
                message Toy {{ {METADATA} optional string colour = 2; }}
                message Secret {{ {METADATA} map<string, bytes> data = 2; }}"""}


def write_schemas(directory):
    for name, text in SCHEMAS.items():
        (directory / name).mkdir(parents=True)
        (directory / name / "generated.proto").write_text(f'syntax = "proto2"; {text}')


def message(*fields):
    return b"".join(bytes([number << 3 | 2, len(data)]) + data for number, data in enumerate(fields, 1))


def stored_object(kind, content):
    return b"k8s\0" + message(message(b"v1", kind), message(message(b"web", b"", b"shop"), content))


def toy(colour):
    return stored_object(b"Toy", colour)


def secret(password):
    return stored_object(b"Secret", message(b"password", password))
