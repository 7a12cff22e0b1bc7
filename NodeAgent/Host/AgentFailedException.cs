namespace ClusterMonitor.NodeAgent.Host;

/// <summary>An actor of the agent keeps failing, so the process must exit.</summary>
internal sealed class AgentFailedException(string message) : Exception(message);
