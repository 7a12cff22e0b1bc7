using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Lists Kubernetes objects. The token is read for each request and the CA for each connection, so both can be rotated.</summary>
internal sealed class KubernetesClient : IDisposable
{
    public const int MaxItems = 10_000;
    public const string NotInPodMessage = "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set";

    private const string InClusterHost = "kubernetes.default.svc";
    private const int PageSize = 500;
    private const int MaxAttempts = 3;

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromMinutes(5);

    private readonly ApplicationHttpClient _http;
    private readonly TimeProvider _time;
    private readonly string _baseUrl;
    private (long Timestamp, TimeSpan Duration) _throttle;
    private TimeSpan _clockSkew;

    public KubernetesClient(ApplicationTarget target, ApplicationContext context)
    {
        target = ApplyPodCredentials(target, context);
        _time = context.Time;
        _baseUrl = target.Addresses[0].ToString().TrimEnd('/');
        _http = new ApplicationHttpClient(target, context);
        _http.Headers.TryAddWithoutValidation("Accept", "application/json");
    }

    /// <summary>Gets the current time on the API server, which is the reference for the timestamps of objects.</summary>
    public DateTimeOffset ServerTime => _time.GetUtcNow() + _clockSkew;

    /// <summary>Creates a client for the API server of the pod in which the agent runs, or returns null outside a pod.</summary>
    public static KubernetesClient? CreateInCluster(ApplicationContext context)
    {
        if (GetPodServer(context) is not { } server)
        {
            return null;
        }

        var address = ApplicationAddress.FromUrl(server);
        return new KubernetesClient(new ApplicationTarget(KubernetesReader.Type.Name, KubernetesReader.Type, [address]), context);
    }

    /// <summary>Returns the items of all pages. A partial list is never returned.</summary>
    /// <param name="path">The path of the collection, such as <c>api/v1/pods</c>.</param>
    /// <param name="query">Escaped query parameters, or an empty string.</param>
    /// <param name="select">Converts an item, or returns null to skip it. The element is valid only during the call.</param>
    /// <exception cref="ApplicationStatusException">The server rejected a request, or the list is invalid or too long.</exception>
    public Task<List<T>> ListAsync<T>(string path, string query, Func<JsonElement, T?> select, CancellationToken cancellationToken)
        where T : class => ListAsync(path, query, select, MaxItems, cancellationToken);

    public async Task<List<T>> ListAsync<T>(
        string path, string query, Func<JsonElement, T?> select, int maxItems, CancellationToken cancellationToken)
        where T : class
    {
        var resource = path[(path.LastIndexOf('/') + 1)..];
        var firstPage = $"{_baseUrl}/{path}?limit={PageSize}&{query}".TrimEnd('&');
        var items = new List<T>();
        var continueToken = "";
        var attempts = 0;
        while (true)
        {
            var url = continueToken.Length == 0 ? firstPage : $"{firstPage}&continue={Uri.EscapeDataString(continueToken)}";
            using var response = await SendAsync(new Uri(url), cancellationToken).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.Gone && ++attempts < MaxAttempts)
            {
                // The snapshot has been compacted. The replacement token in the response would produce an inconsistent list.
                items.Clear();
                continueToken = "";
                continue;
            }

            EnsureSuccess(response, resource);
            _clockSkew = (response.Headers.Date - _time.GetUtcNow()) ?? TimeSpan.Zero;
            continueToken = await ReadPageAsync(response, resource, AddItem, cancellationToken).ConfigureAwait(false);
            if (continueToken.Length == 0)
            {
                return items;
            }
        }

        void AddItem(JsonElement element)
        {
            if (select(element) is { } item)
            {
                items.Add(item);
                EnsureWithinLimit(items.Count, resource, maxItems);
            }
        }
    }

    /// <summary>Visits the items of a list of any length. Items are visited again if the list expires and is restarted.</summary>
    public Task ForEachAsync(string path, string query, Action<JsonElement> onItem, CancellationToken cancellationToken)
    {
        return ListAsync(path, query, Visit, cancellationToken);

        object? Visit(JsonElement item)
        {
            onItem(item);
            return null;
        }
    }

    /// <exception cref="ApplicationStatusException">The count exceeds the limit.</exception>
    public static void EnsureWithinLimit(int count, string resource, int limit = MaxItems)
    {
        if (count > limit)
        {
            throw new ApplicationStatusException(ApplicationStatus.InvalidResponse(
                $"the cluster exceeds the limit of {limit} {resource}", ApplicationError.TooManyObjects));
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Uses the service account only for the pod's own API server, and always verifies that server with the pod's CA.</summary>
    private static ApplicationTarget ApplyPodCredentials(ApplicationTarget target, ApplicationContext context)
    {
        var url = target.Addresses[0].Url!;
        if (url.Scheme != Uri.UriSchemeHttps || target.Token is not null || target.User is not null
            || target.Tls?.CertificateFile is not null)
        {
            return target;
        }

        var podServer = GetPodServer(context);
        var isServiceName = url is { Host: InClusterHost or $"{InClusterHost}.cluster.local", IsDefaultPort: true };
        if (!isServiceName && url.Authority != podServer?.Authority)
        {
            return target;
        }

        if (podServer is null)
        {
            throw new ApplicationStatusException(ApplicationStatus.Unreachable(
                $"{NotInPodMessage}; outside a pod, set the API server URL, token and tls-ca"));
        }

        // The address from the environment also works while the cluster DNS is down.
        return target with
        {
            Addresses = [ApplicationAddress.FromUrl(podServer)],
            Token = new Secret($"file:{context.ServiceAccountDirectory}/token"),
            Tls = new ApplicationTls($"{context.ServiceAccountDirectory}/ca.crt"),
        };
    }

    private static Uri? GetPodServer(ApplicationContext context) =>
        context.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is { Length: > 0 } host
            && ushort.TryParse(context.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), CultureInfo.InvariantCulture, out var port)
            ? new UriBuilder(Uri.UriSchemeHttps, host, port).Uri
            : null;

    private static async Task<string> ReadPageAsync(
        HttpResponseMessage response, string resource, Action<JsonElement> onItem, CancellationToken cancellationToken)
    {
        try
        {
            var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            return await new ListPageParser(onItem).ParseAsync(stream, cancellationToken).ConfigureAwait(false);
        }
        catch (JsonException e)
        {
            throw new ApplicationStatusException(
                ApplicationStatus.InvalidResponse($"the response is not a Kubernetes list of {resource}: {e.Message}"));
        }
    }

    /// <summary>Retries a throttled request. During a long Retry-After period, calls fail without contacting the server.</summary>
    private async Task<HttpResponseMessage> SendAsync(Uri url, CancellationToken cancellationToken)
    {
        for (var attempt = 1; _time.GetElapsedTime(_throttle.Timestamp) >= _throttle.Duration; attempt++)
        {
            var response = await _http.SendAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.TooManyRequests)
            {
                return response;
            }

            var delay = response.Headers.RetryAfter?.Delta ?? TimeSpan.FromSeconds(1);
            response.Dispose();
            if (attempt == MaxAttempts || delay > MaxRetryDelay)
            {
                _throttle = (_time.GetTimestamp(), delay < MaxRetryAfter ? delay : MaxRetryAfter);
                break;
            }

            await Task.Delay(delay, _time, cancellationToken).ConfigureAwait(false);
        }

        throw new ApplicationStatusException(ApplicationStatus.InvalidResponse(
            "HTTP 429; the API server is throttling requests; check its load and its priority and fairness settings",
            (ApplicationError)HttpStatusCode.TooManyRequests));
    }

    private void EnsureSuccess(HttpResponseMessage response, string resource)
    {
        var status = response.StatusCode switch
        {
            HttpStatusCode.Unauthorized => ApplicationStatus.LoginRefused("HTTP 401; the token is missing, expired or invalid"),
            HttpStatusCode.Forbidden => ApplicationStatus.LoginRefused(
                $"HTTP 403; no permission to list {resource}; check the token and apply packaging/kubernetes/rbac.yaml"),
            HttpStatusCode.NotFound => ApplicationStatus.InvalidResponse(
                $"HTTP 404 for the list of {resource}; check that the URL is a Kubernetes API server"),
            HttpStatusCode.Gone => ApplicationStatus.InvalidResponse(
                $"HTTP 410; the list of {resource} expired {MaxAttempts} times before its last page"),
            _ => null,
        };
        if (status is not null)
        {
            throw new ApplicationStatusException(status with { Error = (ApplicationError)response.StatusCode });
        }

        _http.EnsureSuccess(response);
    }
}
