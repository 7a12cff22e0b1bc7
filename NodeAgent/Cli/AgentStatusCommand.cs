using System.CommandLine;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Implements <c>agent status</c>, which queries the agents of a data directory without contacting a seed.</summary>
internal static class AgentStatusCommand
{
    public const int DegradedExitCode = 3;
    public const int DisconnectedExitCode = 4;
    public const int StoppedExitCode = 5;

    private const int ValueIndent = 14;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    public static void AddTo(ProgramCommand agent)
    {
        var command = agent.AddCommand(
            "status",
            "Show the agent's connections, buffer and collector errors. Exits with 3 if it is degraded, 4 if it is not reporting, "
                + "or 5 if it is stopped");
        command.AddOption("--name", "monitor.name", "NODE", "Show only the agent with this name", OptionValidators.ValidateNodeName);
        var json = new Option<bool>("--json") { Description = "Print one JSON object per agent" };
        command.Add(json);
        command.SetHandler(run => RunAsync(run, run.Arguments.GetValue(json)));
    }

    public static int GetExitCode(AgentStatusReport status) => status.State switch
    {
        AgentStatusReport.Stopped => StoppedExitCode,
        not AgentStatusReport.Connected => DisconnectedExitCode,
        _ when status.CollectorErrors.Count > 0 || status.Seeds.Any(seed => !seed.Connected) => DegradedExitCode,
        _ => ExitCodes.Success,
    };

    private static async Task<int> RunAsync(CommandInvocation run, bool isJson)
    {
        var data = new DataFolder(run.Settings.GetString(SeedLocator.DataKey));
        List<AgentStatusReport> agents;
        try
        {
            agents = await QueryAllAsync(data, run.Settings.GetOptionalString("monitor.name"), run.Context.Time).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot read {data.AgentsDirectory}; run this command as root: {e.Message}", e);
        }

        var now = run.Context.Time.GetUtcNow().UtcDateTime;
        foreach (var status in agents)
        {
            if (isJson)
            {
                await run.Context.Out.WriteAsync($"{status.ToJson()}\n").ConfigureAwait(false);
                continue;
            }

            foreach (var line in Format(status, now))
            {
                run.Output.WriteLine(line, ValueIndent);
            }
        }

        return agents.Max(GetExitCode);
    }

    private static async Task<List<AgentStatusReport>> QueryAllAsync(DataFolder data, string? selectedName, TimeProvider time)
    {
        var agents = new List<AgentStatusReport>();
        var directories = Directory.Exists(data.AgentsDirectory) ? Directory.GetDirectories(data.AgentsDirectory) : [];
        foreach (var directory in directories.Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileName(directory);
            if ((selectedName is null || name == selectedName) && File.Exists(Path.Combine(directory, AgentIdentity.IdFileName)))
            {
                agents.Add(await QueryAsync(directory, name, time).ConfigureAwait(false));
            }
        }

        if (agents.Count == 0)
        {
            throw new UserError(DescribeMissingAgent(data, selectedName));
        }

        // A host keeps the directories of its former names, which must not count as stopped agents.
        var joinedName = SavedJoinSettings.FindSingleAgentName(data);
        var current = agents.FindAll(agent => agent.State != AgentStatusReport.Stopped || agent.Name == joinedName);
        return current.Count > 0 ? current : agents;
    }

    private static async Task<AgentStatusReport> QueryAsync(string directory, string name, TimeProvider time)
    {
        var nodeId = AgentIdentity.ReadNodeId(Path.Combine(directory, AgentIdentity.IdFileName));
        using var timeout = new CancellationTokenSource(ResponseTimeout, time);
        try
        {
            if (await StatusSocket.ReadAsync(directory, nodeId, timeout.Token).ConfigureAwait(false) is { } response)
            {
                return AgentStatusReport.Parse(response);
            }
        }
        catch (OperationCanceledException)
        {
            return new AgentStatusReport(name, AgentStatusReport.Unresponsive);
        }

        return new AgentStatusReport(name, AgentIdentity.IsLocked(directory) ? AgentStatusReport.Unresponsive : AgentStatusReport.Stopped);
    }

    private static IEnumerable<string> Format(AgentStatusReport status, DateTime now)
    {
        yield return $"{status.Name}: {DescribeState(status.State)}";
        if (status is not { Started: { } started, Buffer: { } buffer })
        {
            yield break;
        }

        yield return $"  Process:    {status.Pid}, version {status.Version}, running since {FormatTime(started, now)}";
        foreach (var seed in status.Seeds)
        {
            var title = seed.Name is null ? seed.Address : $"{seed.Name} ({seed.Address})";
            yield return $"  Seed:       {title}, {(seed.Connected ? "connected" : "disconnected")} since {FormatTime(seed.Since, now)}";
            if (seed.Error is { } error)
            {
                yield return $"              {error}";
            }
        }

        var oldest = buffer.Since is { } since ? $" since {FormatTime(since, now)}" : "";
        var dropped = buffer.DroppedSamples > 0 ? $"; {buffer.DroppedSamples} were dropped because the buffer was full" : "";
        yield return $"  Buffered:   {Quantity.FormatCount(buffer.Samples, "sample")}{oldest}{dropped}";
        yield return $"  Collectors: {Quantity.FormatCount(status.CollectorErrors.Count, "error")}";
        foreach (var error in status.CollectorErrors)
        {
            yield return $"              {error}";
        }
    }

    private static string DescribeMissingAgent(DataFolder data, string? name)
    {
        if (!Environment.IsPrivilegedProcess && InstalledServices.HasUnit(InstalledServices.Agent))
        {
            return "the agent is installed as a service, but this account cannot read its data; use sudo";
        }

        return name is null
            ? $"no agent found in {data.Path}; specify the data directory with --data"
            : $"no agent named {name} found in {data.Path}; use the name with which it joined, or specify the data directory with --data";
    }

    private static string DescribeState(string state) => state switch
    {
        AgentStatusReport.Disconnected => "running, but not connected to a seed",
        AgentStatusReport.Stalled => "running, but not collecting samples; see its log",
        AgentStatusReport.Unresponsive => "running, but not responding; it may be starting or hung",
        AgentStatusReport.Stopped => "stopped; for a service, see `systemctl status 'clustermonitor-*' --all`",
        _ => state,
    };

    private static string FormatTime(DateTime time, DateTime now)
    {
        var age = Durations.Format((long)Math.Max(0, (now - time).TotalMilliseconds));
        return string.Create(CultureInfo.InvariantCulture, $"{time:yyyy-MM-dd HH:mm:ss} UTC ({age})");
    }
}
