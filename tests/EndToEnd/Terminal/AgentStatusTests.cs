using System.Text.Json.Nodes;

namespace ClusterMonitor.EndToEnd.Terminal;

[Slow]
public sealed class AgentStatusTests
{
    [Fact]
    public async Task The_status_follows_the_agent_through_its_failures()
    {
        await using var fleet = new MonitoredFleet();
        Assert.Contains("no agent named web-1 found", (await RunStatusAsync()).Error, StringComparison.Ordinal);
        var seed = await fleet.StartSeedAsync();
        var agent = fleet.StartAgent("web-1");

        var status = await WaitForStatusAsync("connected");
        Assert.Equal((agent.Id, fleet.Address), ((int)status["pid"]!, (string?)status["seeds"]![0]!["address"]));
        await fleet.WaitForStateAsync("seed", "up");
        Assert.Matches(@"(?s)^seed: connected\n.*\(local\), connected.*web-1: connected\n", (await RunAsync()).Out);

        await seed.KillAsync();
        await WaitForStatusAsync("disconnected");
        var result = await Wait.ForAsync("the cause is shown", () => RunAsync(), r => r.Out.Contains("refused", StringComparison.Ordinal));
        Assert.Equal(4, result.ExitCode);
        Assert.Matches(@"Buffered: +\d+ samples? since", result.Out);

        agent.Signal(RunningProgram.SigStop);
        await WaitForStatusAsync("unresponsive");

        await agent.KillAsync();
        await WaitForStatusAsync("stopped");
        Assert.Equal(5, (await RunStatusAsync()).ExitCode);

        Task<ProgramResult> RunAsync(params string[] args) => RunningProgram.RunAsync(
            Programs.NodeAgent, fleet.Folder, ["agent", "status", "--data", fleet.Data, .. args]);

        Task<ProgramResult> RunStatusAsync() => RunAsync("--name", "web-1", "--json");

        async Task<JsonNode> WaitForStatusAsync(string state) => JsonNode.Parse((await Wait.ForAsync(
            $"the agent is {state}", RunStatusAsync, r => r.Out.Contains($"\"state\":\"{state}\"", StringComparison.Ordinal))).Out)!;
    }
}
