namespace ClusterMonitor.Hosting.Links;

/// <param name="Why">The reason, for operators; the same for the same cause.</param>
/// <param name="Answer">Reply to its sender; null: none.</param>
public sealed record AccessDenied(string Why, object? Answer);
