namespace ClusterMonitor.Client.Dtos;

/// <summary>A node whose agent has not confirmed the announced address of the seed.</summary>
internal sealed record UnconfirmedNodeDto(string Name, string Reason);
