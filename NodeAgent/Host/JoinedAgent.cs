namespace ClusterMonitor.NodeAgent.Host;

/// <summary>
/// The settings saved in the agent's <c>joined</c> file at join time, so that <c>NodeAgent</c> can be restarted without arguments.
/// </summary>
internal sealed record JoinedAgent(IReadOnlyList<HostPort> Seeds, ImmutableSortedDictionary<string, string> Labels)
{
    public const string FileName = "joined";

    public void Write(DataFolder data, string name)
    {
        var text = new StringBuilder("# Written by NodeAgent join; --seed, --label and a configuration file go over it.\n");
        foreach (var seed in Seeds)
        {
            text.Append("seed ").Append(seed).Append('\n');
        }

        foreach (var (key, value) in Labels)
        {
            text.Append("label ").Append(key).Append('=').Append(value).Append('\n');
        }

        FileModes.WriteAtomically(Path.Combine(data.GetAgentDirectory(name), FileName), Encoding.UTF8.GetBytes(text.ToString()), FileModes.OwnerFile);
    }

    /// <summary>Returns the saved settings, or null if the named agent has not joined.</summary>
    public static JoinedAgent? Read(DataFolder data, string name)
    {
        var path = Path.Combine(data.GetAgentDirectory(name), FileName);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            return Parse(path, File.ReadAllLines(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    /// <summary>Returns the name of the agent that joined with this data directory, or null unless there is exactly one.</summary>
    public static string? FindSingleAgentName(DataFolder data)
    {
        var joined = Directory.Exists(data.AgentsDirectory)
            ? Directory.GetDirectories(data.AgentsDirectory).Where(d => File.Exists(Path.Combine(d, FileName))).Select(Path.GetFileName).ToList()
            : [];
        return joined is [{ } singleName] && NodeName.IsValid(singleName) ? singleName : null;
    }

    private static JoinedAgent Parse(string path, string[] lines)
    {
        var seeds = new List<HostPort>();
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var line in lines.Where(l => l.Length > 0 && l[0] != '#'))
        {
            var (keyword, rest) = line.IndexOf(' ', StringComparison.Ordinal) is var i and > 0 ? (line[..i], line[(i + 1)..]) : (line, "");
            if (keyword == "seed" && HostPort.TryParse(rest, AgentOptions.DefaultSeedPort, out var seed, out _))
            {
                seeds.Add(seed);
            }
            else if (keyword == "label" && Hosting.Settings.Labels.TryParse(rest, out var label, out _))
            {
                labels[label.Key] = label.Value;
            }
            else
            {
                throw new UserError($"{path} has a line that is neither seed HOST:PORT nor label KEY=VALUE; remove it, or give --seed");
            }
        }

        return new JoinedAgent(seeds, labels.ToImmutable());
    }
}
