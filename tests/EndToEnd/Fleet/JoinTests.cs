namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Tests enrollment across three hosts using the commands in docs/nodes.md.</summary>
public sealed class JoinTests
{
    [FactRequires("ip own-networks")]
    public async Task Enrolled_agents_stay_trusted_across_restarts_and_copied_or_revoked_keys_are_rejected()
    {
        await using var network = await NamespaceNetwork.CreateAsync();
        var seed = await network.StartSeedAsync();
        List<RunningProgram> agents = [await network.JoinAsync(1), await network.JoinAsync(2)];
        await WaitForBothAgentsAsync(network);

        // After a full restart, agents reconnect without a token or a seed address.
        await StopAsync([.. agents, seed]);
        seed = await network.StartSeedAsync();
        agents = [.. Enumerable.Range(1, 2).Select(m => network.Start(m, Programs.NodeAgent, "--data", network.GetDataDirectory(m)))];
        await WaitForBothAgentsAsync(network);

        // The second host impersonates the first with a copy of its key.
        await StopAsync([agents[1]]);
        var copiedData = Path.Combine(network.Folder, "stolen");
        CopyDirectory(network.GetDataDirectory(1), copiedData);
        var impostor = network.Start(2, Programs.NodeAgent, "--data", copiedData, "--name", "machine1", "--seed", "10.77.2.1:4053");
        await impostor.WaitForOutputAsync("the key may have been copied");
        Assert.Contains("the key may have been copied", await network.QueryAsync(Programs.Tui, "event", "list"), StringComparison.Ordinal);
        await network.WaitForAsync("machine1 is up", s => s.GetState("machine1") == "up");

        // The key for the seed's local agents is rejected from other hosts.
        Directory.CreateDirectory(Path.Combine(network.Folder, "local", "agents"));
        foreach (var file in new[] { "local.pfx", "ca.crt" })
        {
            File.Copy(Path.Combine(network.GetDataDirectory(0), "agents", file), Path.Combine(network.Folder, "local", "agents", file));
        }

        var local = network.Start(
            2, Programs.NodeAgent, "--data", Path.Combine(network.Folder, "local"), "--name", "other", "--seed", "10.77.2.1:4053");
        await local.WaitForOutputAsync("only valid for agents on the seed host");

        // Revoking the certificate disconnects the original agent as well.
        await network.QueryAsync(Programs.Seed, "cert", "revoke", "machine1");
        await agents[0].WaitForOutputAsync("was revoked");
        await network.WaitForAsync("machine1 is unreachable or down", s => s.GetState("machine1") is "unreachable" or "down");

        // An error at another address of the seed does not hide the revocation.
        await StopAsync([agents[0]]);
        var roster = Path.Combine(network.GetDataDirectory(1), "agents", "machine1", "seeds");
        await File.WriteAllTextAsync(roster, "seed seed 10.77.1.1:4053 127.0.0.1:4053\n");
        var revoked = network.Start(1, Programs.NodeAgent, "--data", network.GetDataDirectory(1));
        await revoked.WaitForOutputAsync("cannot connect to 127.0.0.1:4053");
        await revoked.WaitForOutputAsync("was revoked");
    }

    private static Task WaitForBothAgentsAsync(NamespaceNetwork network) =>
        network.WaitForAsync(
            "both agents are up",
            s => s.GetState("machine1") == "up" && s.GetState("machine2") == "up" && s.GetCpu("machine2") is not null);

    private static async Task StopAsync(IEnumerable<RunningProgram> programs)
    {
        foreach (var program in programs)
        {
            await program.StopAsync();
        }
    }

    private static void CopyDirectory(string source, string destination)
    {
        // Skip the lock file, which is held by the running agent.
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories).Where(f => Path.GetFileName(f) != "lock"))
        {
            var targetPath = Path.Combine(destination, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(targetPath)!);
            File.Copy(file, targetPath);
        }
    }
}
