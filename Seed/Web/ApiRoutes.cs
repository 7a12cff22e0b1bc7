using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <param name="Query">Parameters after the question mark, with their meaning.</param>
/// <param name="Body">Null: the request has none.</param>
internal sealed record ApiRoute(string Method, string Path, string About, (string Name, string About)[] Query, Type Answer, Type? Body);

/// <summary>The addresses of the API. Each gets a request and returns a report, which is sent as JSON.</summary>
internal sealed class ApiRoutes(WebApplication app, IActorRef door, TimeProvider time)
{
    private const string Root = "/api/v1";

    private readonly List<ApiRoute> _all = [];

    public void Get<T>(string path, string about, Func<ApiRequest, Task<T>> answer, params (string Name, string About)[] query) =>
        Add(new ApiRoute(HttpMethods.Get, Root + path, about, query, typeof(T), null), answer);

    public void Post<TBody, T>(string path, string about, Func<ApiRequest, TBody, Task<T>> change) => Add(
        new ApiRoute(HttpMethods.Post, Root + path, about, [], typeof(T), typeof(TBody)),
        async request => await change(request, await request.ReadAsync<TBody>().ConfigureAwait(false)).ConfigureAwait(false));

    /// <param name="basePath">The path below which a proxy serves the API; empty: none.</param>
    public void Describe(string basePath) => app.MapGet(Root + "/openapi.json", http =>
    {
        // A proxy may have taken the base path away.
        var server = new Uri(new Uri($"{http.Request.Scheme}://{http.Request.Host}"), basePath).ToString().TrimEnd('/');
        return new CompressedResponse(CompressedResponse.JsonType, JsonSerializer.SerializeToUtf8Bytes(ApiDescription.Of(_all, server))).SendAsync(http);
    });

    private void Add<T>(ApiRoute route, Func<ApiRequest, Task<T>> answer)
    {
        _all.Add(route);
        app.MapMethods(route.Path, [route.Method], async http =>
        {
            try
            {
                await CompressedResponse.Of(await answer(new ApiRequest(http, door, time)).ConfigureAwait(false)).SendAsync(http).ConfigureAwait(false);
            }
            catch (UserError e) when (e is UsageError || route.Body is not null)
            {
                // Any other is a damaged file of the seed.
                throw new BadHttpRequestException(e.Message, e);
            }
        });
    }
}
