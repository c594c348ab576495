/** Encodes an OpenAPI 2 document as protobuf, the only form in which kubectl reads it. */
import protobuf from 'protobufjs'
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'

/** The fields of `openapiv2/OpenAPIv2.proto` in github.com/google/gnostic-models that our document uses. */
const proto = `
  syntax = "proto3";
  message Document { string swagger = 1; Info info = 2; Paths paths = 8; Definitions definitions = 9; }
  message Info { string title = 1; string version = 2; }
  message Any { string yaml = 2; }
  message NamedAny { string name = 1; Any value = 2; }

  message Paths { repeated NamedPathItem path = 2; }
  message NamedPathItem { string name = 1; PathItem value = 2; }
  message PathItem { Operation patch = 8; }
  message Operation {
    repeated string consumes = 7;
    repeated ParametersItem parameters = 8;
    Responses responses = 9;
    repeated NamedAny vendor_extension = 13;
  }
  message ParametersItem { Parameter parameter = 1; }
  message Parameter { NonBodyParameter non_body_parameter = 2; }
  message NonBodyParameter { QueryParameterSubSchema query_parameter_sub_schema = 3; }
  message QueryParameterSubSchema { string in = 2; string name = 4; string type = 6; }
  message Responses { repeated NamedResponseValue response_code = 1; }
  message NamedResponseValue { string name = 1; ResponseValue value = 2; }
  message ResponseValue { Response response = 1; }
  message Response { string description = 1; }

  message Definitions { repeated NamedSchema additional_properties = 1; }
  message NamedSchema { string name = 1; Schema value = 2; }
  message Schema {
    string ref = 1;
    string format = 2;
    string description = 4;
    repeated string required = 19;
    AdditionalPropertiesItem additional_properties = 21;
    TypeItem type = 22;
    ItemsItem items = 23;
    Properties properties = 25;
    repeated NamedAny vendor_extension = 31;
  }
  message AdditionalPropertiesItem { Schema schema = 1; }
  message TypeItem { repeated string value = 1; }
  message ItemsItem { repeated Schema schema = 1; }
  message Properties { repeated NamedSchema additional_properties = 1; }`

export function encodeOpenApi({ swagger, info, paths, definitions }: JsonObject): Uint8Array {
  const document = {
    swagger,
    info,
    paths: { path: named(paths, ({ patch }) => ({ patch: operationOf(patch as JsonObject) })) },
    definitions: { additionalProperties: named(definitions, schemaOf) },
  }
  return protobuf.parse(proto).root.lookupType('Document').encode(document).finish()
}

/** A map is a list of names and values. */
function named(map: Json | undefined, convert: (value: JsonObject) => object): object[] {
  return Object.entries(map as JsonObject).map(([name, value]) => ({
    name,
    value: convert(value as JsonObject),
  }))
}

/** The value of an extension is YAML text, and JSON is such text. */
function extensionsOf(object: JsonObject): object[] {
  return Object.entries(object)
    .filter(([name]) => name.startsWith('x-'))
    .map(([name, value]) => ({ name, value: { yaml: JSON.stringify(value) } }))
}

function operationOf(operation: JsonObject): object {
  return {
    consumes: operation.consumes,
    parameters: (operation.parameters as JsonObject[]).map((queryParameterSubSchema) => ({
      parameter: { nonBodyParameter: { queryParameterSubSchema } },
    })),
    responses: { responseCode: named(operation.responses, (response) => ({ response })) },
    vendorExtension: extensionsOf(operation),
  }
}

function schemaOf(schema: JsonObject): object {
  const { $ref, format, description, required, additionalProperties, type, items, properties } =
    schema
  return {
    ref: $ref,
    format,
    description,
    required,
    additionalProperties: isObject(additionalProperties)
      ? { schema: schemaOf(additionalProperties) }
      : undefined,
    type: type && { value: [type] },
    items: isObject(items) ? { schema: [schemaOf(items)] } : undefined,
    properties: properties && { additionalProperties: named(properties, schemaOf) },
    vendorExtension: extensionsOf(schema),
  }
}
