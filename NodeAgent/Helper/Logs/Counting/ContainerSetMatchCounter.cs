namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts matching lines in the containers whose names match a wildcard. The position is the start of the rule, followed by the position
/// of each container that has had a match.
/// </summary>
internal sealed class ContainerSetMatchCounter(HelperRequest request, LogSource source, string pattern, LogCountBuffer buffer)
{
    private const int MaxContainers = 250;
    private const int ShortIdLength = 12;

    private static readonly TimeSpan DiscoveryInterval = TimeSpan.FromSeconds(5);

    /// <summary>A stopped container can run between two polls without a change of its state.</summary>
    private static readonly TimeSpan StoppedPollInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Follower> _followers = new(StringComparer.Ordinal);

    public async Task RunAsync(string position)
    {
        var parts = position.Split(';');
        var start = new ContainerMatchCounter(request, pattern, buffer);
        start.Resume(parts[0]);
        buffer.Advance(start.Position);
        foreach (var part in parts.Skip(1).Select(part => part.Split('=')).Where(part => part.Length == 2))
        {
            buffer.AdvancePart(part[0], Add(part[0], part[1]).Counter.Position);
        }

        while (true)
        {
            await PollAsync(start.Position).ConfigureAwait(false);
            await Task.Delay(DiscoveryInterval, request.Time, request.CancellationToken).ConfigureAwait(false);
        }
    }

    private static string GetKey(ContainerInfo container) =>
        Uri.EscapeDataString(container.Id[..Math.Min(container.Id.Length, ShortIdLength)]);

    private async Task PollAsync(string startPosition)
    {
        var (all, errors) = await ContainerEngineScanner.ListActiveAsync(request.Root, request.CancellationToken).ConfigureAwait(false);
        var matching = all
            .Where(c => source with { Name = c.Name } is var log && source.Matches(log) && request.Permissions.IsLogAllowed(log))
            .OrderByDescending(c => c.IsLive).ToList();
        if (matching.Count == 0)
        {
            errors.AddRange(await StoppedEngineDetector.GetErrorsAsync(request.Root, request.CancellationToken).ConfigureAwait(false));
            buffer.SetStatus(string.Join("; ", errors.Prepend($"no container matches {source.Name} on this node")));
            return;
        }

        if (matching.Count > MaxContainers)
        {
            errors.Add($"{source} matches more than {MaxContainers} containers; use a more specific pattern");
        }

        var containers = matching.Take(MaxContainers).DistinctBy(GetKey).ToDictionary(GetKey, StringComparer.Ordinal);
        foreach (var (key, container) in containers)
        {
            var follower = _followers.GetValueOrDefault(key) ?? Add(key, startPosition);
            if (follower.Reader.IsCompleted && (container.IsLive || container.State != follower.State || follower.Error is not null
                || request.Time.GetElapsedTime(follower.ReadTimestamp) >= StoppedPollInterval))
            {
                // A request also fails if the container was just removed, so an error counts only if the container still exists.
                if (follower.Error is { } error)
                {
                    errors.Add($"container {container.Name}: {error}");
                }

                follower.State = container.State;
                follower.ReadTimestamp = request.Time.GetTimestamp();
                follower.Error = null;
                await follower.ReadAsync(container, follow: false).ConfigureAwait(false);
                if (container.IsLive && follower.Error is null)
                {
                    follower.Reader = follower.ReadAsync(container, follow: true);
                }
            }
        }

        // Keep the positions of missing containers, which reappear if their engine was only unavailable.
        foreach (var (key, _) in _followers.Where(f => !containers.ContainsKey(f.Key) && f.Value.Reader.IsCompleted)
            .OrderByDescending(f => f.Value.Counter.Time).Skip(MaxContainers).ToList())
        {
            _followers.Remove(key);
            buffer.RemovePart(key);
        }

        if (errors.Count > 0)
        {
            buffer.ReportDrop(ControlCharEscaper.Escape(errors[0]));
        }

        buffer.SetStatus();
    }

    private Follower Add(string key, string position)
    {
        var counter = new ContainerMatchCounter(request, pattern, buffer, key);
        counter.Resume(position);
        return _followers[key] = new Follower(counter, request.CancellationToken);
    }

    private sealed class Follower(ContainerMatchCounter counter, CancellationToken cancellationToken)
    {
        public ContainerMatchCounter Counter => counter;
        public Task Reader { get; set; } = Task.CompletedTask;
        public string? State { get; set; }
        public long ReadTimestamp { get; set; }
        public string? Error { get; set; }

        public async Task ReadAsync(ContainerInfo container, bool follow)
        {
            try
            {
                await counter.ReadAsync(container, follow).ConfigureAwait(false);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                Error = e.Message;
            }
        }
    }
}
