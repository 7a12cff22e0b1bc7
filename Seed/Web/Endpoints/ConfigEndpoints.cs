using System.Text.Json;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps <c>/api/v1/config</c>. The metadata of an entry is sent in headers, so that a GET response is a valid PUT body.</summary>
internal sealed class ConfigEndpoints(IActorRef router, TimeProvider time)
{
    private const string RoutePrefix = ApiRoutes.RoutePrefix + "/config";
    private const string EntryRoute = RoutePrefix + "/{kind}/{name}";
    private const string DryRunParameter = "dry-run";
    private const string PruneParameter = "prune";

    /// <summary>Must exceed the database timeout so that clients receive database errors instead of a request timeout.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);

    private static readonly JsonDocumentOptions BodyOptions = new() { AllowDuplicateProperties = false, MaxDepth = 16 };

    private static readonly (string Name, string Description)[] MetadataHeaders =
    [
        (HeaderNames.ETag, "The revision of the entry"),
        (HeaderNames.LastModified, "The time of the last change to a stored entry"),
        ("Config-Source", "Where the entry is defined: store, file or default"),
        ("Config-File", "The file that defines the entry, percent-encoded"),
        ("Config-Line", "The line number of the entry in the file"),
        ("Config-Author", "The author of the last change to a stored entry, percent-encoded"),
        ("Config-Problem", "The reason why a stored route is fully or partially ignored, percent-encoded"),
    ];

    public void Map(WebApplication app)
    {
        app.MapGet(RoutePrefix, ListKindsAsync).RequirePermission(Permission.Read)
            .WithMetadata(new ApiOperation("List the kinds of settings that you can read", typeof(IEnumerable<ConfigKindDto>)));
        app.MapGet(RoutePrefix + "/{kind}", ListAsync).RequirePermission(Permission.Read)
            .WithMetadata(new ApiOperation("List the entries of a kind, without their secrets", typeof(IEnumerable<ConfigItemDto>))
            {
                QueryParameters = [("format", "Response format: `json` (default), or `hocon` to export the stored entries as text")],
                CanReturnText = true,
            });
        app.MapGet(EntryRoute, GetAsync).RequirePermission(Permission.Read)
            .WithMetadata(new ApiOperation("Get an entry, without its secrets. The response is a valid PUT body", typeof(JsonElement))
            {
                ResponseHeaders = MetadataHeaders,
            });

        // The request pipeline checks the specific permission that each kind requires.
        app.MapPut(EntryRoute, PutAsync).RequirePermission(Permission.Operate, Permission.Configure)
            .WithMetadata(DescribeChange("Create or replace an entry. The body has the same keys as the HOCON block") with
            {
                RequestBodyType = typeof(JsonElement),
                CanCreate = true,
            });
        app.MapPost(RoutePrefix, ApplyAsync).RequirePermission(Permission.Configure)
            .WithMetadata(new ApiOperation("Apply an export, in HOCON or JSON, in one transaction", typeof(ConfigApplyResultDto))
            {
                RequestBodyType = typeof(JsonElement),
                QueryParameters =
                [
                    (DryRunParameter, "Set to true to list the changes without storing them"),
                    (PruneParameter, "Set to true to delete the stored entries that the body lacks, for the kinds that it contains"),
                ],
            });
        app.MapDelete(EntryRoute, DeleteAsync).RequirePermission(Permission.Operate, Permission.Configure)
            .WithMetadata(DescribeChange("Delete a stored entry. The built-in default, if any, is restored"));
    }

    private static ApiOperation DescribeChange(string summary) => new(summary, typeof(ConfigResultDto))
    {
        QueryParameters = [(DryRunParameter, "Set to true to validate the change without storing it")],
        RequestHeaders =
        [
            (HeaderNames.IfMatch, "The expected ETag. The request fails with 412 if the entry has changed"),
            (HeaderNames.IfNoneMatch, "Set to * to fail with 412 if the entry exists"),
            (HeaderNames.IfUnmodifiedSince, "Fail with 412 if the entry was modified after this time. Ignored if If-Match is set"),
        ],
        ResponseHeaders = MetadataHeaders,
    };

    private static string GetRouteValue(HttpContext context, string name) => (string)context.Request.RouteValues[name]!;

    private static bool IsSet(HttpRequest request, string parameter)
    {
        UnknownInput.RejectQueryParameters(request.HttpContext);
        return request.Query.TryGetValue(parameter, out var value) && value.ToString() switch
        {
            "" or "true" or "1" => true,
            "false" or "0" => false,
            _ => throw new BadHttpRequestException($"\"{parameter}\" must be \"true\", \"false\" or empty"),
        };
    }

    private static ConfigPrecondition GetPrecondition(HttpRequest request) => new()
    {
        IfMatch = { ParseRevisions(HeaderNames.IfMatch, request.Headers.IfMatch) },
        IfNoneMatch = { ParseRevisions(HeaderNames.IfNoneMatch, request.Headers.IfNoneMatch) },

        // If-Match takes precedence (RFC 9110, section 13.1.4).
        IfUnmodifiedSinceMs = request.Headers.IfMatch.Count == 0 && request.GetTypedHeaders().IfUnmodifiedSince is { } time
            ? Math.Max(1, time.ToUnixTimeMilliseconds())
            : 0,
    };

    // Accept weak ETags because reverse proxies convert strong ETags to weak ones when they compress a response.
    private static IEnumerable<string> ParseRevisions(string header, StringValues values)
    {
        if (values.Count == 0)
        {
            return [];
        }

        if (EntityTagHeaderValue.TryParseStrictList(values, out var tags))
        {
            return tags.Select(ParseRevision);
        }

        throw new BadHttpRequestException($"{header} must be * or an ETag including its quotes, such as \"1766822400000\"");
    }

    // Strip the suffix, such as "-gzip", that Apache appends when it compresses a response. A quoted "*" is not a wildcard.
    private static string ParseRevision(EntityTagHeaderValue tag) =>
        tag.Tag.ToString().Trim('"').Split('-')[0] is var revision && revision != "*" ? revision : tag.Tag.ToString();

    private static async Task<string> ReadBodyAsync(HttpContext context)
    {
        const string Expected = """the request body must be a JSON object, such as {"http": "https://shop.example/"}""";
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = ConfigService.MaxBodyBytes;
        using var buffer = new MemoryStream();
        await context.Request.Body.CopyToAsync(buffer, context.RequestAborted).ConfigureAwait(false);
        buffer.Position = 0;
        try
        {
            using var json = await JsonDocument.ParseAsync(buffer, BodyOptions, context.RequestAborted).ConfigureAwait(false);
            return ConfigJson.Serialize(ConfigJson.ToHocon(json.RootElement) as HoconObject ?? throw new BadHttpRequestException(Expected));
        }
        catch (JsonException e)
        {
            // Omit the exception message because it can include parts of the body, which may contain secrets.
            throw new BadHttpRequestException(e.LineNumber is { } line
                ? $"{Expected}; invalid or too deeply nested JSON at line {line + 1}, byte {e.BytePositionInLine + 1}"
                : $"{Expected}, without duplicate keys");
        }
        catch (InvalidOperationException)
        {
            throw new BadHttpRequestException($"{Expected}; it contains a string that is not valid Unicode");
        }
    }

    /// <summary>Includes and environment variables are not available, because they would be those of the seed.</summary>
    private static async Task<(ConfigDocument, ApplyConfig)> ReadDocumentAsync(HttpContext context, bool prune, bool isDryRun)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = HoconFile.MaxLength;
        using var reader = TextFile.CreateReader(context.Request.Body);
        var text = await reader.ReadToEndAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            var document = new ConfigDocument();
            document.Add(HoconReader.Read(text.Replace("\r\n", "\n", StringComparison.Ordinal), "request", environment: RejectVariable));
            return (document, document.CreateRequest(prune, isDryRun));
        }
        catch (Exception e) when (e is HoconException or UserError)
        {
            throw new BadHttpRequestException(CheckTarget.RedactMessage(e.Message));
        }

        // An optional substitution would silently remove its key, which can be a secret.
        static string RejectVariable(string name) => throw new UserError(
            $"the API does not substitute variables, such as {FreeTextTruncator.Truncate(name)}; use `clustermonitor config apply`");
    }

    private static void SetMetadataHeaders(HttpResponse response, ConfigItem item)
    {
        response.Headers.ETag = $"\"{item.Revision}\"";
        response.Headers["Config-Source"] = ConfigItemDto.GetSourceName(item.Source);
        if (item.Source == ConfigItemSource.File)
        {
            response.Headers["Config-File"] = EscapeHeaderValue(item.File);
            response.Headers["Config-Line"] = item.Line.ToString(CultureInfo.InvariantCulture);
        }
        else if (item.Source == ConfigItemSource.Store)
        {
            response.Headers["Config-Author"] = EscapeHeaderValue(item.Author);
            response.GetTypedHeaders().LastModified = DateTimeOffset.FromUnixTimeMilliseconds(item.UpdatedMs);
        }

        if (item.Problem.Length > 0)
        {
            response.Headers["Config-Problem"] = EscapeHeaderValue(item.Problem);
        }
    }

    private static string EscapeHeaderValue(string text) => string.Concat(
        text.EnumerateRunes().Select(rune => rune.Value is >= ' ' and <= '~' and not '%' ? $"{rune}" : Uri.EscapeDataString($"{rune}")));

    private async Task ListKindsAsync(HttpContext context)
    {
        UnknownInput.RejectQueryParameters(context);
        var list = await AskAsync<ConfigKindList>(context, new ListConfigKinds()).ConfigureAwait(false);
        await CompressedResponse.FromJson(list.Kinds.Select(kind => new ConfigKindDto(kind.Name, kind.Writable))).SendAsync(context)
            .ConfigureAwait(false);
    }

    private async Task ListAsync(HttpContext context)
    {
        UnknownInput.RejectQueryParameters(context);
        var kind = GetRouteValue(context, "kind");
        var response = context.Request.Query["format"].ToString() switch
        {
            "" or "json" => CompressedResponse.FromJson(
                (await AskAsync<ConfigList>(context, new ListConfig { Kind = kind }).ConfigureAwait(false)).Items.Select(
                    item => kind == RulesDocument.RulesKey ? ConfigItemDto.FromRule(item) : ConfigItemDto.From(item))),
            "hocon" => new CompressedResponse(
                "text/plain; charset=utf-8",
                Encoding.UTF8.GetBytes(
                    (await AskAsync<ConfigExport>(context, new ExportConfig { Kind = kind }).ConfigureAwait(false)).Text)),
            _ => throw new BadHttpRequestException("\"format\" must be \"json\" or \"hocon\""),
        };
        await response.SendAsync(context).ConfigureAwait(false);
    }

    private async Task GetAsync(HttpContext context)
    {
        UnknownInput.RejectQueryParameters(context);
        var precondition = GetPrecondition(context.Request);
        var request = new GetConfig { Kind = GetRouteValue(context, "kind"), Name = GetRouteValue(context, "name") };
        var item = await AskAsync<ConfigItem>(context, request).ConfigureAwait(false);
        if (precondition.HasChanged(item))
        {
            throw new BadHttpRequestException($"{request.Kind}/{request.Name} has changed", StatusCodes.Status412PreconditionFailed);
        }

        var response = context.Response;
        SetMetadataHeaders(response, item);
        response.Headers.CacheControl = "no-store";
        if (precondition.IsExcluded(item))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        // The body is never compressed, because a strong ETag must identify one representation (RFC 9110, section 8.8.3).
        var body = Encoding.UTF8.GetBytes(item.Body);
        response.ContentType = CompressedResponse.JsonContentType;
        response.ContentLength = body.Length;
        await response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
    }

    private async Task PutAsync(HttpContext context)
    {
        var request = new PutConfig
        {
            Kind = GetRouteValue(context, "kind"),
            Name = GetRouteValue(context, "name"),
            Precondition = GetPrecondition(context.Request),
            DryRun = IsSet(context.Request, DryRunParameter),
            Body = await ReadBodyAsync(context).ConfigureAwait(false),
        };
        await ChangeAsync(context, request, request.DryRun).ConfigureAwait(false);
    }

    private async Task ApplyAsync(HttpContext context)
    {
        var isDryRun = IsSet(context.Request, DryRunParameter);
        var prune = IsSet(context.Request, PruneParameter);
        var (document, request) = await ReadDocumentAsync(context, prune, isDryRun).ConfigureAwait(false);
        var result = await AskAsync<ConfigApplyResult>(context, request, ConfigDocument.ApplyTimeout).ConfigureAwait(false);
        if (result.Errors is [var first, ..])
        {
            throw new QueryRefused { Reason = first.Refusal.Reason, Text = string.Join('\n', document.FormatErrors(result)) }
                .ToHttpException();
        }

        await CompressedResponse.FromJson(ConfigApplyResultDto.From(result, isDryRun)).SendAsync(context).ConfigureAwait(false);
    }

    private Task DeleteAsync(HttpContext context)
    {
        var request = new DeleteConfig
        {
            Kind = GetRouteValue(context, "kind"),
            Name = GetRouteValue(context, "name"),
            Precondition = GetPrecondition(context.Request),
            DryRun = IsSet(context.Request, DryRunParameter),
        };
        return ChangeAsync(context, request, request.DryRun);
    }

    private async Task ChangeAsync(HttpContext context, IMessage request, bool isDryRun)
    {
        var result = await AskAsync<ConfigResult>(context, request, ChangeTimeout).ConfigureAwait(false);
        if (!isDryRun && result.Item is { } item)
        {
            SetMetadataHeaders(context.Response, item);
            context.Response.StatusCode = result.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        }

        if (request is PutConfig change && result.Item is { } saved)
        {
            var apiRequest = new ApiRequest(context, router, time);
            result.Warnings.Add(await EntryNameWarnings.FindAsync(apiRequest, change.Kind, saved).ConfigureAwait(false));
        }

        await CompressedResponse.FromJson(new ConfigResultDto(result, isDryRun)).SendAsync(context).ConfigureAwait(false);
    }

    private Task<T> AskAsync<T>(HttpContext context, IMessage request, TimeSpan? timeout = null) =>
        new ApiRequest(context, router, time).AskAsync<T>(request, timeout);
}
