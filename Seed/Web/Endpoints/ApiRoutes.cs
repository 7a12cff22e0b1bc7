using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Registers API routes whose handler results are serialized as JSON.</summary>
internal sealed class ApiRoutes(WebApplication app, IActorRef router, TimeProvider time)
{
    public const string RoutePrefix = "/api/v1";

    public IEndpointConventionBuilder Get<T>(
        Permission permission,
        string path,
        string summary,
        Func<ApiRequest, Task<T>> handler,
        params (string Name, string Description)[] queryParameters) =>
            Map(permission, HttpMethods.Get, path, handler)
                .WithMetadata(new ApiOperation(summary, typeof(T)) { QueryParameters = queryParameters });

    public void Delete<T>(Permission permission, string path, string summary, Func<ApiRequest, Task<T>> handler) =>
        Map(permission, HttpMethods.Delete, path, handler).WithMetadata(new ApiOperation(summary, typeof(T)));

    public IEndpointConventionBuilder Post<TBody, T>(
        Permission permission, string path, string summary, Func<ApiRequest, TBody, Task<T>> handler) =>
        Map(permission, HttpMethods.Post, path, async request =>
                await handler(request, await request.ReadBodyAsync<TBody>().ConfigureAwait(false)).ConfigureAwait(false))
            .WithMetadata(new ApiOperation(summary, typeof(T)) { RequestBodyType = typeof(TBody) });

    /// <param name="createCommand">Creates the command from the first route value, the request body and the caller's name.</param>
    public IEndpointConventionBuilder PostCommand<TBody>(
        Permission permission, string path, string summary, Func<string, TBody, string, IMessage> createCommand) =>
            Post<TBody, CommandResultDto>(permission, path, summary, async (request, body) => new CommandResultDto(
                (await request.AskAsync<CommandSucceeded>(createCommand(request.Name, body, request.Caller.Name))
                    .ConfigureAwait(false)).Text));

    /// <summary>Maps a route for a large file from the web UI. It is not part of the API, whose request bodies are JSON.</summary>
    public IEndpointConventionBuilder Upload<T>(Permission permission, string path, Func<ApiRequest, Task<T>> handler)
    {
        return app.MapPost("/uploads" + path, HandleAsync).RequirePermission(permission);

        async Task HandleAsync(HttpContext context)
        {
            var result = await handler(new ApiRequest(context, router, time)).ConfigureAwait(false);
            await CompressedResponse.SendJsonAsync(context, result).ConfigureAwait(false);
        }
    }

    /// <param name="getBasePath">Returns the path prefix under which a reverse proxy serves the API, or an empty string.</param>
    public void MapOpenApi(Func<string> getBasePath)
    {
        var generated = new Lazy<Task<string>>(() => OpenApiGenerator.GenerateAsync(
            ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>(), app.Environment));
        app.MapGet(RoutePrefix + "/openapi.json", HandleAsync).RequirePermission(Permission.None);

        async Task HandleAsync(HttpContext context)
        {
            // Add the base path explicitly because a reverse proxy may have stripped it from the request.
            var serverUrl = new Uri(new Uri($"{context.Request.Scheme}://{context.Request.Host}"), getBasePath()).ToString().TrimEnd('/');
            var document = JsonNode.Parse(await generated.Value.ConfigureAwait(false))!;
            document["servers"] = new JsonArray(new JsonObject { ["url"] = serverUrl });
            await CompressedResponse.WriteJson(writer => document.WriteTo(writer)).SendAsync(context).ConfigureAwait(false);
        }
    }

    private IEndpointConventionBuilder Map<T>(Permission permission, string method, string path, Func<ApiRequest, Task<T>> handler)
    {
        return app.MapMethods(RoutePrefix + path, [method], HandleAsync).RequirePermission(permission);

        async Task HandleAsync(HttpContext context)
        {
            if (method != HttpMethods.Get && context.Request.Query.ContainsKey("dry-run"))
            {
                throw new BadHttpRequestException($"\"dry-run\" is only supported under {RoutePrefix}/config; no changes were made");
            }

            UnknownInput.RejectQueryParameters(context);
            try
            {
                var result = await handler(new ApiRequest(context, router, time)).ConfigureAwait(false);
                await CompressedResponse.SendJsonAsync(context, result).ConfigureAwait(false);
            }
            catch (UserError e) when (e is UsageError || method == HttpMethods.Post)
            {
                // Any other UserError indicates a corrupt file on the seed and is not a client error.
                throw new BadHttpRequestException(e.Message, e)
                {
                    Data =
                    {
                        [ErrorMiddleware.FieldKey] = Json.NullIfEmpty(e.Field),
                        [ErrorMiddleware.DetailKey] = Json.NullIfEmpty(e.Detail),
                    },
                };
            }
        }
    }
}
