namespace ClusterMonitor.NodeAgent.Tests;

public sealed class AgentIdentityTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    private DataFolder Data => new(_folder.FullName);

    private string IdFile => Path.Combine(Data.Agent("n1"), AgentIdentity.IdFile);

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void The_id_is_made_once_and_the_incarnation_at_every_start()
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
    public void A_container_that_is_replaced_keeps_its_name_and_no_other_machine_does()
    {
        const string Now = "81c4e0aa52bd";
        Assert.Equal(Now, AgentIdentity.NameOfContainer(Data, Now));
        AgentIdentity.Open(Data, "web", new Random(1)).Dispose();
        Assert.Equal(Now, AgentIdentity.NameOfContainer(Data, Now));
        AgentIdentity.Open(Data, "3f2a9c1b7d10", new Random(1)).Dispose();
        Assert.Equal("3f2a9c1b7d10", AgentIdentity.NameOfContainer(Data, Now));
        Assert.Equal("mail", AgentIdentity.NameOfContainer(Data, "mail"));

        // Two of them share the folder: which one it was is not known.
        AgentIdentity.Open(Data, "aaaaaaaaaaaa", new Random(1)).Dispose();
        Assert.Equal(Now, AgentIdentity.NameOfContainer(Data, Now));
    }

    [Fact]
    public void Two_processes_cannot_speak_for_one_node()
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
    public void What_is_no_id_is_refused_with_a_remedy_and_left_alone(string content)
    {
        Directory.CreateDirectory(Data.Agent("n1"));
        File.WriteAllText(IdFile, content);
        var error = Assert.Throws<UserError>(() => AgentIdentity.Open(Data, "n1", new Random(1)));
        Assert.Contains("remove it", error.Message, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(IdFile));
    }

    [Fact]
    public void A_name_cannot_lead_out_of_the_data_folder() =>
        Assert.Throws<UserError>(() => AgentIdentity.Open(Data, "../x", new Random(1)));

    [Fact]
    public void A_machine_says_what_it_is()
    {
        Assert.Equal(
            "Debian GNU/Linux 12 (bookworm)", MachineInfoReader.ParseOsRelease(["NAME=x", "PRETTY_NAME=\"Debian GNU/Linux 12 (bookworm)\""]));
        Assert.Null(MachineInfoReader.ParseOsRelease(["NAME=x"]));
        var machine = MachineInfoReader.Read(TimeProvider.System);
        Assert.True(machine.Cores > 0 && machine.MemoryBytes > 0 && machine.BootedMs > 0 && machine.Os.Length > 0);
        Assert.Equal(0, MachineInfoReader.Read(TimeProvider.System, _folder.FullName).MemoryBytes);

        // Started before the clock was set, the kernel says another boot time; the time since then is right. Cores that are switched off
        // are not listed.
        using var tree = new Collectors.KernelTree()
            .With("proc/stat", "cpu 9 9\ncpu0 1\ncpu2 1\ncpu63 1\nbtime 5\n")
            .With("proc/uptime", "3600.25 1.00\n");
        var clock = new TestClock(DateTimeOffset.FromUnixTimeSeconds(1_000_000));
        machine = MachineInfoReader.Read(clock, tree.Root);
        Assert.Equal((3, 996_399_750), (machine.Cores, machine.BootedMs));
    }
}
