namespace ClusterMonitor.CommandHost.Tour;

/// <summary>The commands and dashboard views of the product.</summary>
internal sealed record TourCatalog(TourCommand[] Commands, string[] Views);

/// <param name="Path">The words of the command, such as <c>node show</c>.</param>
internal sealed record TourCommand(string Path, string[] RequiredArguments);

/// <summary>The staged nodes. Their names are long, but not unusual.</summary>
internal static class TourNodes
{
    public const string Web = "web-1";
    public const string Database = "db-primary.fra1.example";
    public const string Cache = "cache-eu-central-1a";
    public const string Failing = "worker-batch-07.fra1";
}
