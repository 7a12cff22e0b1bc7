namespace ClusterMonitor.Messages;

/// <summary>The values of <see cref="CollectorError.Collector"/> that the seed interprets.</summary>
public static class CollectorNames
{
    /// <summary>The collector of applications and scrape targets. The subject is the name of an application.</summary>
    public const string Applications = "applications";

    /// <summary>The collector of the resource usage and status of containers.</summary>
    public const string Containers = "containers";

    /// <summary>The collector of log matches. The subject is the name of a rule.</summary>
    public const string LogRules = "log-rules";

    /// <summary>The collector of the resource usage of programs. The subject is the name of a program.</summary>
    public const string Programs = "programs";

    /// <summary>The collector of the resource usage of systemd units.</summary>
    public const string Units = "units";
}
