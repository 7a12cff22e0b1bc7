namespace ClusterMonitor.Seed.Common;

internal static class SeedPaths
{
    /// <summary>The parent that restarts the <see cref="Supervisor"/>.</summary>
    public const string Monitoring = "monitoring";

    public const string Supervisor = "supervisor";

    /// <summary>The node registry. Agents send their hello messages to the top-level actor with this name.</summary>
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
    public const string Coordinator = "coordinator";

    /// <summary>Returns the path of a supervised actor, relative to <c>/user</c> or to the cluster singleton.</summary>
    public static string GetSupervised(string name) => $"{Monitoring}/{Supervisor}/{name}";
}
