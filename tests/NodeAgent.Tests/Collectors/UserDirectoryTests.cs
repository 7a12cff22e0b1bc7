namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class UserDirectoryTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    private readonly KernelTree _tree = new KernelTree().WithFile(
        "etc/passwd",
        """
        root:x:0:1000::/root:/bin/bash
        postgres:x:104:104::/:/bin/bash
        old:x:500:500::/:/bin/bash
        ann:x:1000:1000:Ann,,,:/home/ann:/bin/bash
        li:x:62000:100::/:/bin/zsh
        libvirt-qemu:x:64055:64055::/:/usr/sbin/nologin
        nobody:x:65534:65534::/:/bin/sh
        """);

    [Theory]
    [InlineData(0, "root", false)]
    [InlineData(104, "postgres", false)]
    [InlineData(500, "old", false)]
    [InlineData(1000, "ann", true)]
    [InlineData(52_004, "52004", true)]
    [InlineData(62_000, "li", true)]
    [InlineData(63_000, "63000", false)]
    [InlineData(64_055, "libvirt-qemu", false)]
    [InlineData(65_534, "nobody", false)]
    public void People_are_told_from_system_accounts(uint id, string name, bool isPerson) =>
        Assert.Equal(new Account(name, isPerson), Get(new UserDirectory(_tree.Root, _time, lookUp: null), id));

    [Fact]
    public void The_first_ID_of_people_comes_from_the_login_settings()
    {
        _tree.WithFile("etc/login.defs", "#UID_MIN 1\nSYS_UID_MIN\t100\nUID_MIN\t\t  500\n");
        Assert.True(Get(new UserDirectory(_tree.Root, _time, lookUp: null), 500).IsPerson);
    }

    [Fact]
    public async Task A_directory_that_hangs_delays_only_the_names_that_it_has()
    {
        var answer = new TaskCompletionSource<(string, string)?>();
        var users = new UserDirectory(_tree.Root, _time, _ => answer.Task.Result);
        users.Refresh();
        Assert.Equal(UserMetrics.OtherPeople, Get(users, 603_400_123).Owner);
        Assert.Equal("ann", Get(users, 1000).Owner);

        _time.Advance(TimeSpan.FromMinutes(1));
        users.Refresh();
        Assert.Equal("603400123", Get(users, 603_400_123).Owner);

        await Task.Run(() => answer.SetResult(("carol", "/bin/bash")));
        Assert.True(SpinWait.SpinUntil(() => Get(users, 603_400_123).Owner == "carol", Timeout));
    }

    [Fact]
    public void A_name_is_kept_while_the_directory_is_unavailable()
    {
        var answers = new Queue<(string, string)?>([("carol", "/bin/sh"), null, ("dana", "/bin/sh")]);
        var users = new UserDirectory(_tree.Root, _time, _ => answers.Dequeue());
        users.Refresh();
        Assert.True(SpinWait.SpinUntil(() => Get(users, 5000).Name == "carol", Timeout));
        Get(users, 5000);

        _time.Advance(TimeSpan.FromMinutes(10));
        users.Refresh();

        // Lookups run in order, so the second one has failed when the third has a result.
        Assert.True(SpinWait.SpinUntil(() => Get(users, 5001).Name == "dana", Timeout));
        Assert.Equal("carol", Get(users, 5000).Name);
    }

    [Fact]
    public void NSS_returns_the_name_and_shell_of_an_account()
    {
        var fields = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).First(line => line[2] == "0");
        Assert.Equal((fields[0], fields[6]), NativeMethods.GetAccount(0));
        Assert.Null(NativeMethods.GetAccount(1_999_999_123));
    }

    public void Dispose() => _tree.Dispose();

    private static Account Get(UserDirectory users, uint id) => users.Get(ProcessIdentity.Unknown with { UserId = id });
}
