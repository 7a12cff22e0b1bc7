using System.Globalization;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class ProgramNamerTests : IDisposable
{
    private readonly ProcessTree _tree = new();

    [Fact]
    public void Recorded_programs_have_their_expected_names()
    {
        var rows = File.ReadLines(Path.Combine(RepositoryPaths.Root, "tests/NodeAgent.Tests/Fixtures/command-lines.tsv"))
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Split('\t'))
            .Select(fields => (Expected: fields[0], Process: new FakeProcess(Parse(fields[1]), fields[4], fields[6])
            {
                Parent = Parse(fields[2]),
                StartTicks = Parse(fields[1]),
                IsForked = fields[3] == "1",
                WorkingDirectory = fields[5],
            }))
            .ToList();
        _tree.With(rows.Select(row => row.Process)).Collect();

        Assert.InRange(rows.Count, 70, 200);
        Assert.All(rows, row => Assert.Equal(row.Expected, _tree.GetName(row.Process.Pid)));

        static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData("/srv/shop/current/index.js")]
    [InlineData("/srv/shop/releases/20270110083000/index.js")]
    [InlineData("/srv/shop/releases/spring-sale/dist/index.js")]
    [InlineData("/srv/shop/2027-01-10T08.30/index.js")]
    [InlineData("/srv/shop/v2/build/index.js")]
    [InlineData("/srv/shop/release-42/index.js")]
    [InlineData("/srv/shop/a1b2c3d/index.js")]
    [InlineData("/srv/shop/blue/index.js")]
    [InlineData("/srv/shop-green/index.js")]
    [InlineData("/srv/releases/shop/index.js")]
    [InlineData("/opt/shop-1.4.2/index.js")]
    [InlineData("/opt/shop_v17/lib/index.js")]
    [InlineData("/opt/shop-9f8e7d6c/index.js")]
    [InlineData("/srv/acme/releases/7/shop/index.js")]
    [InlineData("/srv/shop/.output/server/index.js")]
    [InlineData("/srv/shop/bin/../index.js")]
    [InlineData("/home/deploy/shop/index.js")]
    [InlineData("/usr/lib/node_modules/shop/index.js")]
    [InlineData("/nix/store/0c5p2qzvw8x7k3m9n1b4d6f8h0j2l4r6-shop-1.4.2/lib/index.js")]
    public void A_name_is_the_same_in_every_release_directory(string script) =>
        Assert.Equal("node shop/index.js", GetName($"node|{script}"));

    [Theory]
    [InlineData("java|-jar|/opt/shop-1.2.war", "java shop.war")]
    [InlineData("java|-jar|/opt/shop-1.3-rc1.war", "java shop.war")]
    [InlineData("java|@/tmp/a81.tmp|SECRET", "java")]
    [InlineData("python3|/srv/worker-2.py", "python3 worker-2.py")]
    [InlineData("python3|/tmp/tmpab12cd/run.py", "python3 run.py")]
    [InlineData("bash|/var/spool/slurmd/job00042/slurm_script", "bash job/slurm_script")]
    [InlineData("/srv/shop/venv/bin/python|-m|uvicorn|main:app", "uvicorn shop/main")]
    [InlineData("python3|/srv/shop/venv/bin/gunicorn|--auth|SECRET:SECRET|app:create(key='SECRET')", "gunicorn shop/app")]
    [InlineData("python3|/usr/bin/gunicorn|--unknown-flag|app|--key|SECRET", "gunicorn")]
    [InlineData("python3|/usr/bin/celery|-b|amqp://a:SECRET@b|worker", "celery")]
    [InlineData("uwsgi|--ini|https://a:SECRET@b/c.ini", "uwsgi")]
    [InlineData("python3|/usr/bin/torchrun|--standalone|--nproc-per-node|8|train.py|--key|SECRET", "python3 train.py")]
    [InlineData("[ready] gunicorn: worker [shop.wsgi:create(key='SECRET')]", "gunicorn shop.wsgi")]
    [InlineData("node /srv/shop/index.js SECRET", "node shop/index.js")]
    [InlineData("node|/srv/shop/bin/www", "node shop")]
    [InlineData("python3 -W SECRET.py", "python3")]
    [InlineData("/usr/bin/awk|-f|/srv/shop/thread|SECRET", "awk shop/thread")]
    [InlineData("/usr/libexec/platform-python|-Es|/usr/sbin/tuned|-l", "platform-python tuned")]
    [InlineData("/usr/bin/awk|/srv/SECRET", "awk")]
    [InlineData("sshd: SECRET@pts/0", "sshd")]
    [InlineData("postgres: SECRET shop 10.0.0.9(5001) idle", "postgres")]
    [InlineData("nginx: worker process|||||", "nginx")]
    [InlineData("/opt/browser/browser --type=renderer --open=/srv/SECRET", "browser")]
    [InlineData("-bash", "bash")]
    [InlineData("/sbin/init|splash", "thread")]
    [InlineData("/proc/self/exe|SECRET", "thread")]
    [InlineData("mysql|-pSECRET", "mysql")]
    [InlineData("/opt/a,b*|SECRET", "a_b_")]
    [InlineData("", "thread")]
    public void A_name_contains_no_argument_and_no_version(string commandLine, string expected) =>
        Assert.Equal(expected, GetName(commandLine));

    [Theory]
    [InlineData("system.slice/shop.service", "node|index.js", "node index.js (shop)")]
    [InlineData("system.slice/shop.service", "node|/srv/blog/index.js", "node blog/index.js")]
    [InlineData("system.slice/shop.service", "java|-jar|shop.jar", "java shop.jar")]
    [InlineData("system.slice/shop.service", "nginx", "nginx")]
    [InlineData("system.slice/system-shop.slice/shop@2.service", "node|index.js", "node index.js (shop)")]
    [InlineData("system.slice/system-site.slice/site@blog.service", "node|index.js", "node index.js (site@blog)")]
    [InlineData("system.slice/cron.service", "node|index.js", "node index.js")]
    [InlineData("system.slice/run-r4f1c.service", "node|index.js", "node index.js")]
    [InlineData("user.slice/user-1001.slice/session-4.scope", "node|index.js", "node index.js")]
    [InlineData("lxc.payload.wiki/system.slice/app.service", "node|/app/index.js", "node index.js (wiki)")]
    [InlineData(
        "system.slice/invoice-service.service",
        "java|org.springframework.boot.loader.launch.JarLauncher",
        "java boot.loader.launch.JarLauncher (invoice-service)")]
    public void The_service_names_an_application_whose_path_does_not(string cgroup, string commandLine, string expected)
    {
        _tree.With(new FakeProcess(7, "thread", commandLine) { Cgroup = cgroup }).Collect();
        Assert.Equal(expected, _tree.GetName(7));
    }

    [Fact]
    public void A_Podman_container_names_the_application_in_it()
    {
        const string Id = "721010fe7046c72cb18bfed355a069a5de08a10de5f9049c99ea7ad375addd9f";
        const string Cgroup = $"libpod_parent/libpod-{Id}";
        _tree.Files.WithFile($"sys/fs/cgroup/{Cgroup}/cgroup.procs", "8\n");
        _tree.With(
            new FakeProcess(7, "conmon", $"/usr/bin/conmon|--api-version|1|-c|{Id}|-n|invoices-1"),
            new FakeProcess(8, "sh", "/bin/sh|-c|sleep 600; true") { Parent = 7, Cgroup = Cgroup }).Collect();

        Assert.Equal("sh (invoices)", _tree.GetName(8));
    }

    [Fact]
    public void A_process_that_executes_another_script_or_changes_its_user_is_identified_again()
    {
        var process = new FakeProcess(7, "python3", "python3|first.py");
        _tree.With(process).Collect();
        _tree.With(process with { CommandLine = "python3|second.py", User = ProcessTree.Ann });

        Assert.Equal([("second.py", "ann")], _tree.Collect().Select(program => (program.Script, program.User)));
    }

    [Fact]
    public void A_worker_keeps_its_name_after_the_main_process_has_exited()
    {
        var worker = new FakeProcess(8, "python3", "python3|-c|from multiprocessing.spawn import spawn_main") { Parent = 7 };
        _tree.With(new FakeProcess(1, "systemd") { Parent = 0 }, new FakeProcess(7, "python3", "python3|train.py"), worker).Collect();
        _tree.Remove(7);
        _tree.With(worker with { Parent = 1 }).Collect();

        Assert.Equal("python3 train.py", _tree.GetName(8));
    }

    [Theory]
    [InlineData("node-MainThread", "node|/srv/shop/index.js", "node-MainThread index.js", "node shop/index.js")]
    [InlineData("invoice-service", "/opt/invoice-service-api", "invoice-service", "invoice-service-api")]
    public void The_former_name_of_a_program_is_known(string thread, string commandLine, string former, string current)
    {
        _tree.With(new FakeProcess(7, thread, commandLine), new FakeProcess(8, "cron")).Collect();
        Assert.Equal([(former, current)], _tree.Collector.RenamedPrograms);
    }

    public void Dispose() => _tree.Dispose();

    private static string GetName(string commandLine)
    {
        var line = ProcessCommandLine.Parse(Encoding.UTF8.GetBytes(commandLine.Replace('|', '\0') + "\0"));
        return ProgramNamer.GetName(line, "thread", ProcessLocation.Unknown).Text;
    }
}
