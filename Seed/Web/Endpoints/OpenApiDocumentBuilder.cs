using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Builds the OpenAPI 3.1 document from the API routes and their response types, with recorded responses as examples.</summary>
internal static class OpenApiDocumentBuilder
{
    /// <summary>
    /// An embedded resource recorded by a test. Each request line is followed by a line with the response status and body.
    /// </summary>
    private const string ExamplesResourceName = "api-answers.txt";

    private static readonly Dictionary<Type, string> PrimitiveTypeNames = new()
    {
        [typeof(string)] = "string",
        [typeof(bool)] = "boolean",
        [typeof(double)] = "number",
    };

    /// <param name="serverUrl">The base URL of the API, without route paths.</param>
    public static JsonObject Build(IEnumerable<ApiRoute> routes, string serverUrl)
    {
        var examples = ReadExamples();
        return new JsonObject
        {
            ["openapi"] = "3.1.1",
            ["info"] = new JsonObject { ["title"] = "ClusterMonitor", ["version"] = "v1" },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = serverUrl }),
            ["security"] = new JsonArray(new JsonObject { ["token"] = new JsonArray() }),
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = new JsonObject
                {
                    ["token"] = new JsonObject
                    {
                        ["type"] = "http",
                        ["scheme"] = "bearer",
                        ["description"] = "An API token created with `Seed web token NAME`.",
                    },
                },
            },
            ["paths"] = ToJsonObject(routes.GroupBy(r => r.Path), path => path.Key, path =>
                ToJsonObject(
                    path, route => route.Method.ToLowerInvariant(), route => Build(route, examples[$"{route.Method} {route.Path}"]))),
        };
    }

    private static JsonObject Build(ApiRoute route, (JsonNode? Body, JsonNode? Response) example)
    {
        var error = JsonNode.Parse("""{"error": "node \"web-9\" not found"}""");
        var operation = new JsonObject
        {
            ["summary"] = route.Summary,
            ["parameters"] = new JsonArray(
            [
                .. route.Path.Split('/').Where(part => part.StartsWith('{'))
                    .Select(part => CreateParameter("path", part.Trim('{', '}'), null)),
                .. route.QueryParameters.Select(parameter => CreateParameter("query", parameter.Name, parameter.Description)),
            ]),
            ["responses"] = new JsonObject
            {
                ["200"] = CreateContent("Successful response.", route.ResponseType, example.Response),
                ["4XX"] = CreateContent("The request was rejected.", typeof(ErrorDto), error),
                ["5XX"] = CreateContent("The seed failed or is unavailable.", typeof(ErrorDto), error?.DeepClone()),
            },
        };
        if (route.RequestBodyType is { } body)
        {
            operation["requestBody"] = CreateContent("The request body.", body, example.Body);
        }

        return operation;
    }

    private static JsonObject CreateParameter(string location, string name, string? description) => new()
    {
        ["name"] = name,
        ["in"] = location,
        ["required"] = location == "path",
        ["description"] = description ?? "The resource name or ID",
        ["schema"] = new JsonObject { ["type"] = "string" },
    };

    private static JsonObject CreateContent(string description, Type type, JsonNode? example) => new()
    {
        ["description"] = description,
        ["content"] = new JsonObject
        {
            [CompressedResponse.JsonContentType] = new JsonObject
            {
                ["schema"] = CreateSchema(type, false),
                ["example"] = example,
            }
        },
    };

    private static JsonObject CreateSchema(Type type, bool isNullable)
    {
        var underlyingType = Nullable.GetUnderlyingType(type) ?? type;
        var typeInfo = ReportJsonContext.Default.GetTypeInfo(underlyingType)!;
        var schema = typeInfo.Kind switch
        {
            JsonTypeInfoKind.Object => CreateTypedSchema("object", "properties", ToJsonObject(
                typeInfo.Properties, field => field.Name, field => CreateSchema(field.PropertyType, field.IsGetNullable))),
            JsonTypeInfoKind.Dictionary => CreateTypedSchema("object", "additionalProperties", CreateSchema(typeInfo.ElementType!, false)),
            JsonTypeInfoKind.Enumerable => CreateTypedSchema("array", "items", CreateSchema(typeInfo.ElementType!, false)),
            _ when underlyingType == typeof(SummaryDto) => CreateTypedSchema("object", "properties", ToJsonObject(
                SummaryColumn.All, column => column.JsonName, _ => CreateSchema(typeof(double?), true))),
            _ when underlyingType == typeof(DateTimeOffset) => CreateTypedSchema("string", "format", "date-time"),
            _ => new JsonObject { ["type"] = PrimitiveTypeNames.GetValueOrDefault(underlyingType, "integer") },
        };
        if (underlyingType != type || (isNullable && !underlyingType.IsValueType))
        {
            schema["type"] = new JsonArray((string)schema["type"]!, "null");
        }

        return schema;
    }

    private static JsonObject CreateTypedSchema(string type, string name, JsonNode value) => new() { ["type"] = type, [name] = value };

    private static JsonObject ToJsonObject<T>(IEnumerable<T> items, Func<T, string> key, Func<T, JsonNode?> value) =>
        new(items.Select(item => KeyValuePair.Create(key(item), value(item))));

    /// <summary>Reads the first recorded example for each method and path.</summary>
    private static Dictionary<string, (JsonNode? Body, JsonNode? Response)> ReadExamples()
    {
        using var reader = new StreamReader(typeof(OpenApiDocumentBuilder).Assembly.GetManifestResourceStream(ExamplesResourceName)!);
        var examples = new Dictionary<string, (JsonNode?, JsonNode?)>();
        while (reader.ReadLine() is { } request && reader.ReadLine() is { } response)
        {
            var parts = request.Split(' ', 3);
            examples.TryAdd(
                $"{parts[0]} {parts[1].Split('?')[0]}",
                (parts.Length > 2 ? JsonNode.Parse(parts[2]) : null, JsonNode.Parse(response[4..])));
        }

        return examples;
    }
}
