namespace ClusterMonitor.Client.Dtos;

/// <param name="Warnings">The entries and mutes that gain or lose the node.</param>
internal sealed record NodeRenamedDto(string Done, IReadOnlyList<string> Warnings);

/// <param name="Name">The new name.</param>
/// <param name="DryRun">Whether to return only the warnings, without renaming the node.</param>
internal sealed record RenameNodeRequest(string? Name, bool? DryRun = null);
