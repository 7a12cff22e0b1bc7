using System.Text.Json;
using ClusterMonitor.Seed.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <param name="QueryParameters">The query parameters and their descriptions.</param>
/// <param name="RequestBodyType">The type of the request body, or null if the request has no body.</param>
internal sealed record ApiRoute(
    Permission Permission,
    string Method,
    string Path,
    string Summary,
    (string Name, string Description)[] QueryParameters,
    Type ResponseType,
    Type? RequestBodyType);

/// <summary>Registers API routes whose handler results are serialized as JSON.</summary>
internal sealed class ApiRoutes(WebApplication app, IActorRef router, TimeProvider time)
{
    private const string RoutePrefix = "/api/v1";

    private readonly List<ApiRoute> _routes = [];

    public void Get<T>(
        Permission permission,
        string path,
        string summary,
        Func<ApiRequest, Task<T>> handler,
        params (string Name, string Description)[] queryParameters) =>
            MapRoute(new ApiRoute(permission, HttpMethods.Get, RoutePrefix + path, summary, queryParameters, typeof(T), null), handler);

    /// <summary>Maps a route that is omitted from the OpenAPI document.</summary>
    public void GetUnlisted<T>(Permission permission, string path, Func<ApiRequest, Task<T>> handler) =>
        MapHandler(new ApiRoute(permission, HttpMethods.Get, RoutePrefix + path, "", [], typeof(T), null), handler);

    public void Delete<T>(Permission permission, string path, string summary, Func<ApiRequest, Task<T>> handler) =>
        MapRoute(new ApiRoute(permission, HttpMethods.Delete, RoutePrefix + path, summary, [], typeof(T), null), handler);

    public void Post<TBody, T>(Permission permission, string path, string summary, Func<ApiRequest, TBody, Task<T>> handler) => MapRoute(
        new ApiRoute(permission, HttpMethods.Post, RoutePrefix + path, summary, [], typeof(T), typeof(TBody)),
        async request => await handler(request, await request.ReadBodyAsync<TBody>().ConfigureAwait(false)).ConfigureAwait(false));

    /// <param name="basePath">The path prefix under which a reverse proxy serves the API, or an empty string if there is none.</param>
    public void MapOpenApi(string basePath) => app.MapGet(RoutePrefix + "/openapi.json", context =>
    {
        // Add the base path explicitly because a reverse proxy may have stripped it from the request.
        var serverUrl = new Uri(new Uri($"{context.Request.Scheme}://{context.Request.Host}"), basePath).ToString().TrimEnd('/');
        return new CompressedResponse(CompressedResponse.JsonContentType, JsonSerializer.SerializeToUtf8Bytes(
            OpenApiDocumentBuilder.Build(_routes, serverUrl))).SendAsync(context);
    }).RequirePermission(Permission.None);

    private void MapRoute<T>(ApiRoute route, Func<ApiRequest, Task<T>> handler)
    {
        _routes.Add(route);
        MapHandler(route, handler);
    }

    private void MapHandler<T>(ApiRoute route, Func<ApiRequest, Task<T>> handler)
    {
        app.MapMethods(route.Path, [route.Method], HandleAsync).RequirePermission(route.Permission);

        async Task HandleAsync(HttpContext context)
        {
            if (route.Method != HttpMethods.Get && context.Request.Query.ContainsKey("dry-run"))
            {
                throw new BadHttpRequestException($"dry-run is only supported below {RoutePrefix}/config; no changes were made");
            }

            try
            {
                await CompressedResponse.FromJson(await handler(new ApiRequest(context, router, time)).ConfigureAwait(false))
                    .SendAsync(context).ConfigureAwait(false);
            }
            catch (UserError e) when (e is UsageError || route.RequestBodyType is not null)
            {
                // Any other UserError indicates a corrupt file on the seed and is not a client error.
                throw new BadHttpRequestException(e.Message, e);
            }
        }
    }
}
