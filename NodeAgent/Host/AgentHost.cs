using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// Keeps an agent connected to all seeds of its cluster: those it was given and those that seeds report, each by its own
/// <see cref="SeedSession"/>, so that trouble with one does not affect the others. Everything that must survive is in
/// <see cref="AgentState"/>.
/// </summary>
internal sealed class AgentHost(AgentOptions options, AgentState state, AgentEnvironment around)
{
    public const string LogSource = "agent";

    private readonly ConcurrentDictionary<string, Part> _parts = new(StringComparer.Ordinal);

    /// <summary>Runs until it is asked to stop, and then leaves in good order.</summary>
    /// <exception cref="UserError">It cannot even start: a certificate that may not be read.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        var remembered = around.SeedsFile is { } file ? SeedList.Read(file) : SeedRoster.Empty;
        state.Seeds.Learn(known => options.Seeds.Count > 0 ? SeedRoster.Of(options.Seeds, remembered) : known);
        var certificate = await FindCertificate(stop).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (!stop.IsCancellationRequested && !_parts.Values.Any(p => p.Running.IsCompleted))
            {
                var changed = state.Seeds.Changed;
                await FollowAsync(certificate, end.Token).ConfigureAwait(false);
                await Task.WhenAny(_parts.Values.Select(p => p.Running).Append(changed.WaitAsync(stop))).ConfigureAwait(false);
            }
        }
        finally
        {
            // One that can't start ends the others.
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_parts.Values.Select(p => p.Running)).ConfigureAwait(false);
        }
    }

    /// <summary>Begins with the seeds that are new and leaves those that are gone.</summary>
    private async Task FollowAsync(CertificateFiles certificate, CancellationToken stop)
    {
        // The certificate of the seed's own machine is good for that machine's seed only.
        var isLocal = certificate == options.Data.LocalAgentCertificate;
        var seeds = state.Seeds.Now.Seeds
            .Where(s => s.Name != around.Own && (!isLocal || s.Addresses.Intersect(options.Seeds).Any()))
            .Select(s => s.Key)
            .ToList();
        foreach (var (key, part) in _parts.Where(p => !seeds.Contains(p.Key)).ToList())
        {
            around.Say($"seed {key} has another address, or left this cluster: disconnects from it");
            _parts.TryRemove(key, out _);
            await part.Leave.CancelAsync().ConfigureAwait(false);
            await part.Running.ConfigureAwait(false);
            part.Leave.Dispose();
        }

        // Before any of them takes a block: what one has is kept until all have it.
        seeds.ForEach(seed => state.Outbox.To(seed));
        state.Outbox.KeepFor(seeds);
        foreach (var seed in seeds.Where(s => !_parts.ContainsKey(s)))
        {
            var leave = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var life = new SeedSession(seed, options, state, around) { Renewed = Renewed };
            _parts[seed] = new Part(life, life.RunAsync(certificate, leave.Token, stop), leave);
        }

        if (around.SeedsFile is { } file)
        {
            Remember(file);
        }
    }

    /// <summary>A seed issued a new certificate: shows it to all of them.</summary>
    private void Renewed()
    {
        foreach (var part in _parts.Values)
        {
            part.Life.BeginAnew("its certificate was renewed");
        }
    }

    private void Remember(string file)
    {
        try
        {
            SeedList.Write(file, state.Seeds.Now, FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            around.Log?.Warning(LogSource, $"which seeds there are is not remembered: {DataFolder.Unusable(file, "write", e).Message}");
        }
    }

    // A seed that is started after its agent makes the certificates when it does; one that is pasted in later comes later.
    private async Task<CertificateFiles> FindCertificate(CancellationToken stop)
    {
        for (var said = false; ;)
        {
            var files = options.Data.AgentCertificate(options.Name);
            try
            {
                options.Data.CheckReadable(
                    files.Certificate,
                    "join with the line that Seed token create prints on the seed's machine, or, on that machine, start Seed with the same "
                        + "--data");
                options.Data.CheckReadable(
                    files.Authority, "it belongs beside the certificate: join again, or start Seed with the same --data");
                return files;
            }
            catch (UserError e) when (e.InnerException is FileNotFoundException or DirectoryNotFoundException)
            {
                if (!said)
                {
                    said = true;
                    around.Log?.Warning(LogSource, $"waits for its certificate: {e.Message}");
                }
            }

            await state.SampleDuring(Task.Delay(TimeSpan.FromSeconds(1), around.Time, stop), around.Time).ConfigureAwait(false);
        }
    }

    private sealed record Part(SeedSession Life, Task Running, CancellationTokenSource Leave);
}

/// <param name="Dice">For jitter; used by one thread.</param>
/// <param name="Hear">Called with each change of a link, on an actor's thread; null = nobody.</param>
/// <param name="Started">Called with each new actor system and its uplink; null = nobody.</param>
internal sealed record AgentEnvironment(
    TimeProvider Time,
    Random Dice,
    ProgramLog? Log,
    Action<UplinkReport>? Hear = null,
    Action<ActorSystem, IActorRef>? Started = null)
{
    /// <summary>File for the list of seeds; null: it is not stored.</summary>
    public string? SeedsFile { get; init; }

    /// <summary>Name of the seed in whose process the agent runs; it gets samples without a link. Null: none.</summary>
    public string? Own { get; init; }

    public void Say(string text) => Log?.Info(AgentHost.LogSource, text);
}
