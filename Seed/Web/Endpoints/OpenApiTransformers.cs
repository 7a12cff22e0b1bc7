using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace ClusterMonitor.Seed.Web.Endpoints;

internal sealed record ApiExample(JsonNode? RequestBody, JsonNode? Response);

/// <summary>Adds details to the OpenAPI document that the generator cannot infer from the endpoints and their types.</summary>
internal static class OpenApiTransformers
{
    /// <summary>
    /// The embedded resource with examples recorded by a test. Each request line is followed by a line with the response status and body.
    /// </summary>
    private const string ExamplesResourceName = "api-answers.txt";

    private const string SecuritySchemeName = "token";
    private const string ErrorExample = """{"error": "node \"web-9\" not found"}""";

    public static Task TransformDocumentAsync(OpenApiDocument document)
    {
        document.Info.Title = "ClusterMonitor";
        document.Info.Version = "v1";
        document.AddComponent<IOpenApiSecurityScheme>(SecuritySchemeName, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "bearer",
            Description = "An API token created with `clustermonitor token create NAME`.",
        });
        document.Security = [new() { [new OpenApiSecuritySchemeReference(SecuritySchemeName, document)] = [] }];
        return Task.CompletedTask;
    }

    public static Task TransformOperationAsync(
        OpenApiOperation operation, OpenApiOperationTransformerContext context, IReadOnlyDictionary<string, ApiExample> examples)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata.OfType<ApiOperation>().Single();
        var path = $"/{context.Description.RelativePath}";
        var example = examples.GetValueOrDefault($"{context.Description.HttpMethod} {path}");
        operation.Parameters =
        [
            .. path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment.Trim('{', '}'))
                .Select(name => CreateParameter(
                    ParameterLocation.Path, name, name == "kind" ? "The kind of entry, such as checks" : "The resource name or ID")),
            .. metadata.QueryParameters.Select(p => CreateParameter(ParameterLocation.Query, p.Name, p.Description)),
            .. metadata.RequestHeaders.Select(p => CreateParameter(ParameterLocation.Header, p.Name, p.Description)),
        ];
        if (operation.RequestBody is { } body)
        {
            body.Description = "The request body.";
            SetExample(body.Content!, example?.RequestBody);
        }

        // Endpoint metadata cannot express a range of status codes.
        var generated = operation.Responses!;
        operation.Responses = new OpenApiResponses { ["200"] = DescribeSuccess("200", "Successful response.", example?.Response) };
        if (metadata.CanCreate)
        {
            operation.Responses["201"] = DescribeSuccess("201", "The resource was created.", null);
        }

        operation.Responses["4XX"] = Describe("400", "The request was rejected.", JsonNode.Parse(ErrorExample));
        operation.Responses["5XX"] = Describe("500", "Internal error, or the seed is unavailable.", JsonNode.Parse(ErrorExample));
        if (metadata.CanReturnText)
        {
            operation.Responses["200"].Content!["text/plain"] = new OpenApiMediaType { Schema = CreateStringSchema() };
        }

        return Task.CompletedTask;

        OpenApiResponse Describe(string status, string description, JsonNode? content)
        {
            var response = (OpenApiResponse)generated[status];
            response.Description = description;
            SetExample(response.Content!, content);
            return response;
        }

        OpenApiResponse DescribeSuccess(string status, string description, JsonNode? content)
        {
            var response = Describe(status, description, content);
            response.Headers = metadata.ResponseHeaders.ToDictionary(
                header => header.Name,
                IOpenApiHeader (header) => new OpenApiHeader { Description = header.Description, Schema = CreateStringSchema() });
            return response;
        }
    }

    public static Task TransformSchemaAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context)
    {
        // The generator marks all constructor parameters as required, but the serializer accepts a body without them.
        schema.Required = null;

        // The generator treats a property without a setter as nullable.
        var type = context.JsonTypeInfo.Type;
        var typeInfo = context.JsonTypeInfo.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        foreach (var property in typeInfo.Properties.Where(property => !property.IsGetNullable))
        {
            if (schema.Properties?.TryGetValue(property.Name, out var value) is true && value is OpenApiSchema propertySchema)
            {
                propertySchema.Type &= ~JsonSchemaType.Null;
            }
        }

        // These types have custom converters, so the generator cannot infer their schemas. JsonElement is used for config entries only.
        if (type == typeof(SummaryDto))
        {
            schema.Type = JsonSchemaType.Object;
            schema.Properties = SummaryColumn.All.ToDictionary(
                column => column.JsonName, IOpenApiSchema (_) => new OpenApiSchema { Type = JsonSchemaType.Number | JsonSchemaType.Null });
        }
        else if (type == typeof(SeriesPointsDto))
        {
            var number = new OpenApiSchema { Type = JsonSchemaType.Number | JsonSchemaType.Null, Format = "double" };
            schema.Type = JsonSchemaType.Array;
            schema.Items = new OpenApiSchema { Type = JsonSchemaType.Array, Items = number };
        }
        else if (type == typeof(JsonElement) || type == typeof(JsonElement?))
        {
            schema.Type = type == typeof(JsonElement) ? JsonSchemaType.Object : JsonSchemaType.Object | JsonSchemaType.Null;
        }

        return Task.CompletedTask;
    }

    /// <summary>Reads the first recorded example for each method and path.</summary>
    public static Dictionary<string, ApiExample> ReadExamples()
    {
        using var reader = new StreamReader(typeof(OpenApiTransformers).Assembly.GetManifestResourceStream(ExamplesResourceName)!);
        var examples = new Dictionary<string, ApiExample>();
        while (reader.ReadLine() is { } request && reader.ReadLine() is { } response)
        {
            var parts = request.Split(' ', 3);
            examples.TryAdd(
                $"{parts[0]} {parts[1].Split('?')[0]}",
                new ApiExample(parts.Length > 2 ? JsonNode.Parse(parts[2]) : null, JsonNode.Parse(response[4..])));
        }

        return examples;
    }

    private static void SetExample(IDictionary<string, IOpenApiMediaType> content, JsonNode? example) =>
        ((OpenApiMediaType)content[CompressedResponse.JsonContentType]).Example = example;

    private static OpenApiParameter CreateParameter(ParameterLocation location, string name, string description) => new()
    {
        Name = name,
        In = location,
        Required = location == ParameterLocation.Path,
        Description = description,
        Schema = CreateStringSchema(),
    };

    private static OpenApiSchema CreateStringSchema() => new() { Type = JsonSchemaType.String };
}
