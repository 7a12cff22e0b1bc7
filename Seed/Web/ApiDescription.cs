using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Web;

/// <summary>The API in OpenAPI 3.1, out of its routes, the types of their answers, and recorded answers as examples.</summary>
internal static class ApiDescription
{
    /// <summary>Requests, each with the status and body of its answer in the next line. A test records them.</summary>
    private const string Examples = "api-answers.txt";

    private static readonly Dictionary<Type, string> s_types = new()
    {
        [typeof(string)] = "string",
        [typeof(bool)] = "boolean",
        [typeof(double)] = "number",
    };

    /// <param name="server">Address of the API without the paths of the routes.</param>
    public static JsonObject Of(IEnumerable<ApiRoute> routes, string server)
    {
        var examples = ReadExamples();
        return new JsonObject
        {
            ["openapi"] = "3.1.1",
            ["info"] = new JsonObject { ["title"] = "ClusterMonitor", ["version"] = "v1" },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = server }),
            ["security"] = new JsonArray(new JsonObject { ["token"] = new JsonArray() }),
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = new JsonObject
                {
                    ["token"] = new JsonObject
                    {
                        ["type"] = "http",
                        ["scheme"] = "bearer",
                        ["description"] = "The secret that `Seed web token NAME` prints.",
                    },
                },
            },
            ["paths"] = Map(routes.GroupBy(r => r.Path), path => path.Key, path =>
                Map(path, route => route.Method.ToLowerInvariant(), route => Of(route, examples[$"{route.Method} {route.Path}"]))),
        };
    }

    private static JsonObject Of(ApiRoute route, (JsonNode? Body, JsonNode? Answer) example)
    {
        var error = JsonNode.Parse("""{"error": "no node is called \"web-9\": `Tui status` lists them"}""");
        var operation = new JsonObject
        {
            ["summary"] = route.About,
            ["parameters"] = new JsonArray(
            [
                .. route.Path.Split('/').Where(part => part.StartsWith('{')).Select(part => Parameter("path", part.Trim('{', '}'), null)),
                .. route.Query.Select(parameter => Parameter("query", parameter.Name, parameter.About)),
            ]),
            ["responses"] = new JsonObject
            {
                ["200"] = Content("The answer.", route.Answer, example.Answer),
                ["4XX"] = Content("The request is refused.", typeof(ErrorDto), error),
                ["5XX"] = Content("The seed failed, or is busy.", typeof(ErrorDto), error?.DeepClone()),
            },
        };
        if (route.Body is { } body)
        {
            operation["requestBody"] = Content("An object.", body, example.Body);
        }

        return operation;
    }

    private static JsonObject Parameter(string place, string name, string? about) => new()
    {
        ["name"] = name,
        ["in"] = place,
        ["required"] = place == "path",
        ["description"] = about ?? "Its name or id",
        ["schema"] = new JsonObject { ["type"] = "string" },
    };

    private static JsonObject Content(string about, Type type, JsonNode? example) => new()
    {
        ["description"] = about,
        ["content"] = new JsonObject { [CompressedResponse.JsonType] = new JsonObject { ["schema"] = SchemaOf(type, false), ["example"] = example } },
    };

    private static JsonObject SchemaOf(Type type, bool isNullable)
    {
        var plain = Nullable.GetUnderlyingType(type) ?? type;
        var info = JsonTypes.Default.GetTypeInfo(plain)!;
        var schema = info.Kind switch
        {
            JsonTypeInfoKind.Object => Typed("object", "properties", Map(
                info.Properties, field => field.Name, field => SchemaOf(field.PropertyType, field.IsGetNullable))),
            JsonTypeInfoKind.Dictionary => Typed("object", "additionalProperties", SchemaOf(info.ElementType!, false)),
            JsonTypeInfoKind.Enumerable => Typed("array", "items", SchemaOf(info.ElementType!, false)),
            _ when plain == typeof(SummaryDto) => Typed("object", "properties", Map(
                SummaryColumn.All, column => column.JsonName, _ => SchemaOf(typeof(double?), true))),
            _ when plain == typeof(DateTimeOffset) => Typed("string", "format", "date-time"),
            _ => new JsonObject { ["type"] = s_types.GetValueOrDefault(plain, "integer") },
        };
        if (plain != type || (isNullable && !plain.IsValueType))
        {
            schema["type"] = new JsonArray((string)schema["type"]!, "null");
        }

        return schema;
    }

    private static JsonObject Typed(string type, string name, JsonNode value) => new() { ["type"] = type, [name] = value };

    private static JsonObject Map<T>(IEnumerable<T> items, Func<T, string> key, Func<T, JsonNode?> value) =>
        new(items.Select(item => KeyValuePair.Create(key(item), value(item))));

    /// <summary>The first request for each method and path.</summary>
    private static Dictionary<string, (JsonNode? Body, JsonNode? Answer)> ReadExamples()
    {
        using var file = new StreamReader(typeof(ApiDescription).Assembly.GetManifestResourceStream(Examples)!);
        var examples = new Dictionary<string, (JsonNode?, JsonNode?)>();
        while (file.ReadLine() is { } request && file.ReadLine() is { } answer)
        {
            var parts = request.Split(' ', 3);
            examples.TryAdd(
                $"{parts[0]} {parts[1].Split('?')[0]}", (parts.Length > 2 ? JsonNode.Parse(parts[2]) : null, JsonNode.Parse(answer[4..])));
        }

        return examples;
    }
}
