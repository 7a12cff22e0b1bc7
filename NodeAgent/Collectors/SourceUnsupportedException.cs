namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>The exception that is thrown when the platform lacks the source of a collector, as OpenVZ lacks /proc/diskstats.</summary>
internal sealed class SourceUnsupportedException(string message) : IOException(message);
