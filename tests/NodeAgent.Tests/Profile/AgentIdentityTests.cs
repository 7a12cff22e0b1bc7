using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.NodeAgent.Tests.Profile;

public sealed class AgentIdentityTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    private DataFolder Data => new(_directory.FullName);

    private string IdFile => Path.Combine(Data.GetAgentDirectory("n1"), AgentIdentity.IdFileName);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Node_id_is_persisted_and_the_incarnation_changes_on_every_start()
    {
        string id;
        ulong incarnation;
        using (var first = AgentIdentity.Open(Data, "n1", new Random(1)))
        {
            (id, incarnation) = (first.NodeId, first.Incarnation);
            Assert.Matches("^[0-9a-f]{32}$", id);
        }

        using var second = AgentIdentity.Open(Data, "n1", new Random(2));
        Assert.Equal(id, second.NodeId);
        Assert.NotEqual(incarnation, second.Incarnation);
        Assert.NotEqual(0UL, second.Incarnation);
    }

    [Fact]
    public void Previous_name_is_reused_only_for_a_replaced_container()
    {
        const string CurrentHostName = "81c4e0aa52bd";
        Assert.Equal(CurrentHostName, AgentIdentity.ResolveContainerName(Data, CurrentHostName));
        AgentIdentity.Open(Data, "web", new Random(1)).Dispose();
        Assert.Equal(CurrentHostName, AgentIdentity.ResolveContainerName(Data, CurrentHostName));
        AgentIdentity.Open(Data, "3f2a9c1b7d10", new Random(1)).Dispose();
        Assert.Equal("3f2a9c1b7d10", AgentIdentity.ResolveContainerName(Data, CurrentHostName));
        Assert.Equal("mail", AgentIdentity.ResolveContainerName(Data, "mail"));

        // Two containers share the data directory, so the previous name is ambiguous.
        AgentIdentity.Open(Data, "aaaaaaaaaaaa", new Random(1)).Dispose();
        Assert.Equal(CurrentHostName, AgentIdentity.ResolveContainerName(Data, CurrentHostName));
    }

    [Fact]
    public void Open_fails_when_the_node_identity_is_already_in_use()
    {
        using var first = AgentIdentity.Open(Data, "n1", new Random(1));
        var error = Assert.Throws<UserError>(() => AgentIdentity.Open(Data, "n1", new Random(2)));
        Assert.Contains("--name", error.Message, StringComparison.Ordinal);
        using var other = AgentIdentity.Open(Data, "n2", new Random(2));
        Assert.NotEqual(first.NodeId, other.NodeId);
    }

    [Theory]
    [InlineData("")]
    [InlineData("../../etc/passwd")]
    [InlineData("0123456789ABCDEF0123456789ABCDEF\n")]
    [InlineData("0123456789abcdef0123456789abcdef0\n")]
    [InlineData("0123456789abcdef0123456789abcd\u001b[\n")]
    public void Invalid_id_file_is_rejected_with_a_hint_and_left_unchanged(string content)
    {
        Directory.CreateDirectory(Data.GetAgentDirectory("n1"));
        File.WriteAllText(IdFile, content);
        var error = Assert.Throws<UserError>(() => AgentIdentity.Open(Data, "n1", new Random(1)));
        Assert.Contains("delete it", error.Message, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(IdFile));
    }

    [Fact]
    public void Open_rejects_a_name_that_escapes_the_data_directory() =>
        Assert.Throws<UserError>(() => AgentIdentity.Open(Data, "../x", new Random(1)));

    [Fact]
    [LinuxOnly]
    public void MachineInfoReader_reads_the_OS_cores_memory_and_boot_time()
    {
        Assert.Equal(
            "Debian GNU/Linux 12 (bookworm)",
            MachineInfoReader.ParseOsRelease(["NAME=x", "PRETTY_NAME=\"Debian GNU/Linux 12 (bookworm)\""]));
        Assert.Null(MachineInfoReader.ParseOsRelease(["NAME=x"]));
        var machine = MachineInfoReader.Read(TimeProvider.System);
        Assert.True(machine.Cores > 0 && machine.MemoryBytes > 0 && machine.BootTimeMs > 0 && machine.Os.Length > 0);
        Assert.Equal(0, MachineInfoReader.Read(TimeProvider.System, _directory.FullName).MemoryBytes);

        // The kernel's btime is wrong if the host booted before its clock was set, but the uptime is still correct. Offline cores are not
        // listed in /proc/stat.
        using var tree = new Collectors.KernelTree()
            .WithFile("proc/stat", "cpu 9 9\ncpu0 1\ncpu2 1\ncpu63 1\nbtime 5\n")
            .WithFile("proc/uptime", "3600.25 1.00\n");
        var clock = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_000_000));
        machine = MachineInfoReader.Read(clock, tree.Root);
        Assert.Equal((3, 996_399_750), (machine.Cores, machine.BootTimeMs));
    }
}
