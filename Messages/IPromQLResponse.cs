namespace ClusterMonitor.Messages;

/// <summary>A successful response to <see cref="PromQLRequest"/> or <see cref="PromQLNextPart"/>.</summary>
public interface IPromQLResponse;

public sealed partial class PromQLResult : IPromQLResponse;

public sealed partial class PromQLResultPart : IPromQLResponse;
