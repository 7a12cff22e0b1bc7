namespace ClusterMonitor.Seed.ControlPlane.Auth;

/// <summary>A named set of permissions.</summary>
internal sealed record Role(string Name, Permission Permissions)
{
    public static Role Viewer { get; } = new("viewer", Permission.ReadMetrics | Permission.Read);

    public static Role Operator { get; } = new(
        "operator",
        Viewer.Permissions | Permission.ReportJobs | Permission.Operate | Permission.RunActions | Permission.Configure
            | Permission.ManageNodes | Permission.AddEvents);

    public static Role Admin { get; } = new("admin", Operator.Permissions | Permission.Administer);

    /// <summary>Gets all roles, least privileged first.</summary>
    public static ImmutableArray<Role> All { get; } = [Viewer, Operator, Admin];
}
