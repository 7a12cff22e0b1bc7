using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Rejects unknown body keys and query parameters. Ignoring a misspelled restriction could grant more access than intended.
/// </summary>
internal static class UnknownInput
{
    /// <summary>Accepts only the parameters that the endpoint declares in its <see cref="ApiOperation"/>.</summary>
    public static void RejectQueryParameters(HttpContext context)
    {
        var declared = context.GetEndpoint()!.Metadata.GetMetadata<ApiOperation>()?.QueryParameters ?? [];
        RejectQueryParameters(context, [.. declared.Select(parameter => parameter.Name)]);
    }

    public static void RejectQueryParameters(HttpContext context, List<string> valid)
    {
        if (context.Request.Query.Keys.FirstOrDefault(name => !valid.Contains(name)) is { } unknown)
        {
            throw new BadHttpRequestException(FormatError("query parameter", unknown, valid));
        }
    }

    public static void RejectKeys<TBody>(IEnumerable<string> keys)
    {
        List<string> valid = [.. Json.GetTypeInfo<TBody>().Properties.Select(property => property.Name)];
        if (keys.FirstOrDefault(key => !valid.Contains(key)) is { } unknown)
        {
            throw new BadHttpRequestException(FormatError("key", unknown, valid)) { Data = { [ErrorMiddleware.FieldKey] = unknown } };
        }
    }

    private static string FormatError(string kind, string name, List<string> valid) =>
        $"unknown {kind} \"{FreeTextTruncator.Truncate(name)}\""
            + (SpellingSuggester.FormatHint(name, valid) is { Length: > 0 } hint ? hint
                : valid.Count == 0 ? "; this route accepts none"
                : $"; valid {kind}s: {string.Join(", ", valid)}");
}
