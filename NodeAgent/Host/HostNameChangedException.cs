namespace ClusterMonitor.NodeAgent.Host;

/// <summary>The exception that is thrown when the host name changes before the agent has joined.</summary>
internal sealed class HostNameChangedException(string message) : Exception(message);
