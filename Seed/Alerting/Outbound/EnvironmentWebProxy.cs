namespace ClusterMonitor.Seed.Alerting.Outbound;

/// <summary>
/// Uses the default .NET proxy from <c>http_proxy</c>, <c>https_proxy</c> and <c>all_proxy</c>, but evaluates <c>no_proxy</c> with
/// <see cref="NoProxyList"/>.
/// </summary>
internal sealed class EnvironmentWebProxy(Func<string, string?> getEnvironmentVariable) : IWebProxy
{
    private readonly string _noProxy = getEnvironmentVariable("no_proxy") ?? getEnvironmentVariable("NO_PROXY") ?? "";

    public ICredentials? Credentials
    {
        get => HttpClient.DefaultProxy.Credentials;
        set => throw new NotSupportedException("proxy credentials must be set in the proxy environment variable");
    }

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : HttpClient.DefaultProxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => NoProxyList.Contains(_noProxy, host.IdnHost, host.Port) || HttpClient.DefaultProxy.IsBypassed(host);
}
