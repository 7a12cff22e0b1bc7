using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ContainerNamingTests : IDisposable
{
    private static readonly string Id = new('a', 64);

    private readonly ContainerHost _host = new();

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("system.slice/web.service/libpod-payload-ID", "")]
    [InlineData("user.slice/user-1000.slice/user@1000.service/app.slice/web.service/libpod-payload-ID", "")]
    [InlineData("user.slice/user-0.slice/session-2.scope/libpod-payload-ID", "")]
    [InlineData("machine.slice/libpod-ID.scope", "/container")]
    [InlineData("machine.slice/libpod-ID.scope", "/container/init.scope")]
    public void Quadlet_and_crun_containers_are_named_without_querying_the_engine(string cgroup, string processSubpath)
    {
        cgroup = cgroup.Replace("ID", Id, StringComparison.Ordinal);
        _host.AddCgroup(cgroup);
        _host.AddCgroup(cgroup + processSubpath, 2001);
        _host.AddProcess(2000, 1, "/usr/bin/conmon", "-c", Id, "-n", "web");
        _host.AddProcess(2001, 2000, "nginx");
        _host.CollectFor(1);
        Assert.Equal(["web"], _host.Containers);
    }

    [Fact]
    public void Proxmox_guests_use_their_configured_names()
    {
        _host.AddCgroup("lxc/101");
        _host.AddCgroup("lxc/102");
        _host.AddCgroup("qemu.slice/103.scope", 900);
        _host.AddProcess(900, 1, "/usr/bin/kvm", "-id", "103", "-name", "mail,debug-threads=on");
        _host.Files.WithFile("etc/pve/lxc/101.conf", "arch: amd64\nhostname: wiki\n")
            .WithFile("etc/pve/lxc/102.conf", "arch: amd64\n\n[snapshot]\nhostname: old\n");
        _host.CollectFor(2);
        Assert.Equal(["102", "mail", "wiki"], _host.Containers);
    }

    [Fact]
    public void Empty_CRIO_sandbox_is_not_reported_as_a_container()
    {
        _host.AddCgroup($"kubepods.slice/kubepods-pod1.slice/crio-{Id}");
        _host.CollectFor(2);
        Assert.Empty(_host.Containers);
    }

    [Fact]
    public void Docker_containers_are_reported_as_soon_as_the_engine_responds()
    {
        using var docker = new FakeDocker(_host.Files.Root, _host.Clock);
        _host.AddCgroup($"docker/{docker.Run("shop").Id}");
        _host.AddCgroup("lxc.payload.wiki");
        _host.CollectFor(2);
        Assert.Equal(["shop", "wiki"], _host.Containers);
    }

    [Fact]
    public void Name_with_the_length_of_a_short_id_is_retained_when_the_engine_fails()
    {
        using var docker = new FakeDocker(_host.Files.Root, _host.Clock);
        _host.AddCgroup($"docker/{docker.Run("twelve-chars").Id}");
        _host.CollectFor(10);
        docker.ShouldFailRequests = true;
        _host.CollectFor(200);
        Assert.Equal(["twelve-chars"], _host.Containers);
    }
}
