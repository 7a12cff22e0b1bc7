using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Profile;

internal sealed record AgentProfile(
    string NodeId,
    string Name,
    ulong Incarnation,
    long StartedMs,
    string Version,
    MachineInfo Machine,
    ImmutableSortedDictionary<string, string> Labels);
