namespace ClusterMonitor.Client.Dtos;

/// <param name="Warnings">The entries and silences that select only one of the two names.</param>
internal sealed record NodeRenamedDto(string Done, IReadOnlyList<string> Warnings);

/// <param name="Name">The new name.</param>
internal sealed record RenameNodeRequest(string? Name);
