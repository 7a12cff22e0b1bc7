namespace ClusterMonitor.Hosting.Links;

/// <summary>Describes why a peer is not allowed to send a message.</summary>
/// <param name="Reason">The reason shown to operators. The same cause always produces the same text.</param>
/// <param name="Response">The response to send to the sender, or null for none.</param>
public sealed record AccessDenied(string Reason, object? Response);
