using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>
/// Prevents a scoped caller from taking over the history or the name of a hidden check or node. History is keyed by name and outlives the
/// configuration entry, and a device is also a node.
/// </summary>
internal static class CheckNameRules
{
    /// <param name="current">The existing entry, which is in scope, or null if the check is new.</param>
    /// <returns>The error response, or null if the change is allowed.</returns>
    public static async Task<IMessage?> ValidateAsync(string name, HoconObject body, HoconObject? current, ScopeContext context) =>
        (current is null ? await ValidateCheckHistoryAsync(name, context).ConfigureAwait(false) : null)
            ?? (IsDevice(body) ? await ValidateDeviceAsync(name, body, current, context).ConfigureAwait(false) : null);

    private static async Task<IMessage?> ValidateCheckHistoryAsync(string name, ScopeContext context)
    {
        var query = new EventsQuery { ToMs = long.MaxValue, Limit = 1, Scope = new ResolvedScope { Checks = { name } } };
        var response = await context.SendAsync(query).ConfigureAwait(false);
        return response switch
        {
            // The resolved scope still includes a check that the caller has just deleted.
            EventsResponse { Checks: [.., var last] } =>
                context.Matcher.ContainsCheck(name) || context.Scope.ContainsCheck(name, last.Labels) ? null : CreateNameError(),
            EventsResponse => null,
            _ => response,
        };
    }

    private static async Task<IMessage?> ValidateDeviceAsync(string name, HoconObject body, HoconObject? current, ScopeContext context)
    {
        var response = await context.SendAsync(new ScopeQuery { Nodes = { "*" } }).ConfigureAwait(false);
        if (response is not ResolvedScope all)
        {
            return response;
        }

        var id = DeviceNode.GetId(name);
        var wasDevice = IsDevice(current);
        var isNameTaken = !wasDevice && all.Nodes.Any(node => node.Key != id && !context.Matcher.ContainsNode(node.Key)
            && node.Value.Equals(name, StringComparison.OrdinalIgnoreCase));
        var entersScope = all.Nodes.ContainsKey(id) && !context.Matcher.ContainsNode(id)
            && IsNodeInScope(body) && !(wasDevice && IsNodeInScope(current!));
        return !isNameTaken && !entersScope ? null
            : wasDevice ? CreateError("the new labels would move the device's node into your scope; ask an admin to change them")
            : CreateNameError();

        bool IsNodeInScope(HoconObject check) => context.Scope.ContainsNode(name, new ConfigBlock(check, name).GetDictionary("labels"));
    }

    private static bool IsDevice(HoconObject? body) => body?.Find([CheckKind.Snmp.ToName()]) is HoconScalar { IsNull: false };

    private static QueryRefused CreateNameError() => CreateError(ControlPlane.Auth.Scope.NameInUseError);

    private static QueryRefused CreateError(string text) => new() { Reason = QueryRefusal.NotAuthorized, Text = text };
}
