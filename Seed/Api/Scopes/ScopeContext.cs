using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Holds the caller's scope, resolved at the start of a request.</summary>
internal sealed class ScopeContext
{
    private readonly Func<IMessage, Task<IMessage>> _send;

    /// <param name="send">Sends a request to its handler without further checks.</param>
    public ScopeContext(ControlPlane.Auth.Scope scope, ResolvedScope resolved, Func<IMessage, Task<IMessage>> send)
    {
        _send = send;
        Scope = scope;
        Resolved = resolved;
        Matcher = new ScopeMatcher(resolved);
        Responses = new ResponseFilter(Matcher);
    }

    /// <summary>Resolves the scope and executes a request within it.</summary>
    public static async Task<IMessage> ExecuteAsync(
        ControlPlane.Auth.Scope scope, IMessage request, Func<IMessage, Task<IMessage>> send, Func<ScopeContext, Task<IMessage>> execute)
    {
        var readsHistory = request is ListRetiredNodes or NodeQuery or HistoryQuery or ProcessesQuery or PromQLRequest or BoardQuery
            or EventsQuery or FleetAtQuery or TopQuery or ReportQuery or AlertsQuery or NodeEventsQuery or FleetProcessesQuery;
        var query = new ScopeQuery { Nodes = { scope.Nodes }, Checks = { scope.Checks }, IncludeRetired = readsHistory };
        var response = await send(query).ConfigureAwait(false);
        return response is ResolvedScope resolved ? await execute(new ScopeContext(scope, resolved, send)).ConfigureAwait(false) : response;
    }

    public ControlPlane.Auth.Scope Scope { get; }
    public ResolvedScope Resolved { get; }
    public ScopeMatcher Matcher { get; }
    public ResponseFilter Responses { get; }

    /// <summary>Returns a context in which <paramref name="intercept"/> answers the requests for which it does not return null.</summary>
    public ScopeContext WithInterceptor(Func<IMessage, IMessage?> intercept) =>
        new(Scope, Resolved, request => intercept(request) is { } response ? Task.FromResult(response) : _send(request));

    /// <summary>Sends a request whose response describes only the requested node or alert.</summary>
    public Task<IMessage> SendAsync(IMessage request) => SendAsync<IMessage>(request, response => response);

    /// <summary>Sends a request and filters its response or error.</summary>
    public async Task<IMessage> SendAsync<TResponse>(IMessage request, Func<TResponse, IMessage> filter) =>
        await _send(request).ConfigureAwait(false) switch
        {
            QueryRefused error => Responses.Filter(error),
            TResponse response => filter(response),
            var other => throw new InvalidOperationException($"unexpected response {other.Descriptor.Name} to {request.Descriptor.Name}"),
        };

    /// <summary>
    /// Resolves a node ID or case-insensitive name within the scope. Returns null if the node is hidden or does not exist.
    /// </summary>
    public string? FindNodeId(string nameOrId) => FindNodeId(Resolved, nameOrId);

    /// <inheritdoc cref="FindNodeId(string)"/>
    public static string? FindNodeId(ResolvedScope scope, string nameOrId) => scope.Nodes.ContainsKey(nameOrId)
        ? nameOrId
        : scope.Nodes.FirstOrDefault(n => n.Value == nameOrId).Key
            ?? scope.Nodes.FirstOrDefault(n => n.Value.Equals(nameOrId, StringComparison.OrdinalIgnoreCase)).Key
            ?? scope.Nodes.FirstOrDefault(n => n.Value == nameOrId + NodeLifecycle.GetNameSuffix(n.Key)).Key;

    /// <summary>
    /// Resolves an in-scope node and passes its ID to the handler. Using the ID prevents the name from later resolving to a different node.
    /// </summary>
    public Task<IMessage> WithNodeAsync(string nameOrId, Func<string, Task<IMessage>> handler) => FindNodeId(nameOrId) is { } id
        ? handler(id)
        : Task.FromResult<IMessage>(MembershipQueries.CreateUnknownNodeError(nameOrId));

    public static Task<IMessage> RejectAsync(QueryRefusal reason, string text) =>
        Task.FromResult<IMessage>(new QueryRefused { Reason = reason, Text = text });
}
