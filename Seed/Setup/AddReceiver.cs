using System.CommandLine;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Notify.Channels;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Setup;

/// <summary>
/// <c>Seed notify add TYPE</c>: asks for what a receiver needs, unless options say it, sends a test message, and adds the receiver to the
/// rules file. Secrets go into files beside it.
/// </summary>
internal sealed class AddReceiver
{
    private readonly ProgramRun _run;
    private readonly string _type;
    private readonly string _name;
    private readonly ChannelDependencies _needs;
    private readonly Dictionary<string, string> _secrets = new(StringComparer.Ordinal);
    private readonly List<(ChannelField Question, string Answer)> _answers = [];

    private AddReceiver(ProgramRun run, string type, string name)
    {
        _run = run;
        _type = type;
        _name = name;

        // Until the test message has arrived, typed secrets are in no file.
        _needs = new ChannelDependencies(run.Context.Time, Resolve).With(run.Settings);
    }

    public static void AddTo(ProgramCommand notify)
    {
        var add = notify.Verb("add", "Adds a receiver: asks for what it needs, sends a test message, and writes it into the rules file");
        foreach (var (type, channel) in ChannelCatalog.Types.OrderBy(t => t.Key, StringComparer.Ordinal))
        {
            var verb = add.Verb(type, channel.What);
            var name = new Option<string>("--name")
            {
                HelpName = "NAME",
                Description = "Name of the receiver",
                DefaultValueFactory = _ => type,
            }.Checked(text => NodeName.IsValid(text) ? null : $"must be {NodeName.Hint}");
            var options = channel.Questions.ToDictionary(q => q, q => new Option<string?>($"--{q.Key}")
            {
                HelpName = q.IsSecret ? "SECRET" : "TEXT",
                Description = q.IsSecret ? $"{q.Text}, or its place: env:NAME or file:/PATH" : q.Text,
            });
            verb.Add([name, .. options.Values]);
            verb.OnRun(run => new AddReceiver(run, type, run.Arguments.GetValue(name)!)
                .RunAsync(question => run.Arguments.GetValue(options[question])));
        }
    }

    private async Task<int> RunAsync(Func<ChannelField, string?> option)
    {
        var file = new RulesFileWriter(_run.RulesFile(), Variable, _needs);
        file.CheckFree("receivers", _name);
        foreach (var question in ChannelCatalog.Types[_type].Questions)
        {
            var answer = option(question) ?? (_type == "telegram" && question.Key == "chat"
                ? await FindChatAsync(question).ConfigureAwait(false)
                : Ask(question));
            if (answer.Length == 0)
            {
                continue;
            }

            if (question.IsSecret && Secret.TryParse(answer) is null)
            {
                _secrets.Add(question.Key, answer);
                answer = LabelOf(question.Key);
            }

            _answers.Add((question, answer));
        }

        var taken = _secrets.Keys.Select(FileOf).FirstOrDefault(File.Exists);
        if (taken is not null)
        {
            throw new UserError($"{taken} exists already, perhaps of a former receiver: delete it, or take another --name");
        }

        var receivers = new HoconObject([new(_name, Block(LabelOf))], Origin("type"));
        var receiver = ReceiverSet.Read(receivers, _needs with { UnsavedSecrets = [.. _secrets.Keys.Select(LabelOf)] }).ByName[_name];
        await NotifyCommand.SendAsync(_run, receiver, _needs).ConfigureAwait(false);
        var rules = Write(file);
        var isUsed = rules.Routes.Any(route => route.Steps.Any(step => step.Receivers.Contains(_name)));
        var line = $"{_name} is in {_run.RulesFile()}, {(isUsed ? "and gets alerts from now on" : "but no route leads to it yet")}";
        await _run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private RuleSet Write(RulesFileWriter file)
    {
        var remark = $"{_run.Context.Time.GetUtcNow():yyyy-MM-dd HH:mm'Z'}, by Seed notify add";
        var secrets = _secrets.ToDictionary(s => FileOf(s.Key), s => s.Value, StringComparer.Ordinal);
        return file.Add("receivers", _name, Block(key => $"file:{FileOf(key)}"), remark, secrets);
    }

    /// <param name="place">Of a typed secret, by the key of its question.</param>
    private HoconObject Block(Func<string, string> place) => new(
        [
            new("type", new HoconScalar(_type, quoted: true, Origin("type"))),
            .. from answer in _answers
            let key = answer.Question.Key
            let text = _secrets.ContainsKey(key) ? place(key) : answer.Answer
            select KeyValuePair.Create<string, HoconValue>(key, new HoconScalar(text, quoted: true, Origin(key))),
        ],
        Origin("type"));

    /// <returns>The answer; empty: none, which only an optional question may have.</returns>
    private string Ask(ChannelField question)
    {
        if (question.IsAsked && _run.Context.Terminals.Input)
        {
            _run.Context.Error.Write($"{question.Text}{(question.IsOptional ? " (may be empty)" : "")}: ");
            var answer = _run.Context.ReadLine(question.IsSecret)?.Trim() ?? "";
            if (answer.Length > 0 || question.IsOptional)
            {
                return answer;
            }
        }

        return question.IsOptional ? "" : throw new UsageError($"a receiver of type {_type} needs --{question.Key}: {question.Text}");
    }

    private async Task<string> FindChatAsync(ChannelField question)
    {
        var answers = _answers.ToDictionary(a => a.Question.Key, a => a.Answer, StringComparer.Ordinal);
        var server = WebAddress.TryParse(answers.GetValueOrDefault("url", TelegramChannel.PublicServer))
            ?? throw new UsageError($"--url must be {WebAddress.Hint}");
        var vault = new SecretRedactor(_needs.Environment);
        var bot = new WebAddress(server, null).Reveal(vault, $"bot{vault.Reveal(new Secret(answers["token"]))}/");
        var error = _run.Context.Error;
        var chats = await TelegramChat
            .FindAsync(bot, vault, Variable, () => error.WriteLineAsync("Write /start to the bot now, in the chat that is to get alerts."))
            .ConfigureAwait(false);
        if (chats is [var only])
        {
            await error.WriteLineAsync(ControlCharEscaper.Escape($"Using the chat \"{only.Name}\" ({only.Id}).")).ConfigureAwait(false);
            return only.Id;
        }

        await error.WriteLineAsync(chats.Count == 0 ? "The bot received no message." : "The bot received messages in several chats:")
            .ConfigureAwait(false);
        foreach (var chat in chats)
        {
            await error.WriteLineAsync(ControlCharEscaper.Escape($"{chat.Id}  {chat.Name}")).ConfigureAwait(false);
        }

        return Ask(question);
    }

    /// <summary>How messages refer to a secret that was entered and is not saved yet.</summary>
    private static string LabelOf(string key) => $"the given {key}";

    private string? Resolve(string name) => _secrets.FirstOrDefault(s => LabelOf(s.Key) == name).Value ?? Variable(name);

    private string? Variable(string key) => _run.Context.Environment.GetValueOrDefault(key);

    /// <summary>Beside the rules file: <c>ops.token</c>.</summary>
    private string FileOf(string key) => Path.Combine(Path.GetDirectoryName(Path.GetFullPath(_run.RulesFile()))!, $"{_name}.{key}");

    private static HoconOrigin Origin(string key) => new($"--{key}", 0, 0);
}
