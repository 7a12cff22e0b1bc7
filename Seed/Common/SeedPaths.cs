namespace ClusterMonitor.Seed.Common;

internal static class SeedPaths
{
    /// <summary>The node registry, relative to <c>/user</c>. Agents send their hello messages to this path.</summary>
    public const string Nodes = "nodes";

    public const string Membership = "membership";
    public const string RetiredNodes = "retired-nodes";
    public const string Peers = "seeds";
    public const string Archive = "archive";
    public const string Fleet = "fleet";

    /// <summary>The request pipeline. Clients send their requests to this path.</summary>
    public const string Dashboards = "dashboards";

    public const string Router = "router";
    public const string Alerts = "alerts";
    public const string Checks = "checks";
    public const string Notifications = "notifications";
    public const string Reports = "reports";
}
