namespace ClusterMonitor.Hosting.Manual;

/// <summary>Generates static shell completion scripts, so that completion does not have to start the program on each key press.</summary>
internal static class CompletionScriptGenerator
{
    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    public static string Generate(string shell, IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands) => shell switch
    {
        "bash" => GenerateBash(names, commands),
        "zsh" => GenerateZsh(names, commands),
        _ => GenerateFish(names, commands),
    };

    private static string GenerateBash(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var function = GetFunctionName(names);
        var script = new StringBuilder();
        script.Append($$"""
            {{function}}() {
                local at='' option='' operand='' word previous='' commands='' options='' choices=''
                local -a typed=()
                # COMP_WORDS is also split at "=" and ":".
                for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
                    if [[ $word == [=:] || $previous == [=:] ]]; then typed[${#typed[@]}-1]+=$word; else typed+=("$word"); fi
                    previous=$word
                done
                local current=${typed[${#typed[@]}-1]}
                COMPREPLY=()
                for word in "${typed[@]:1:${#typed[@]}-2}"; do
            {{GenerateWordParser(commands, "return")}}
                done
                if [[ $current == -*=* ]]; then
                    option=${current%%=*} current=${current#*=}
                elif [[ $current == -* ]]; then
                    option=''
                fi
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Subcommands.Select(c => c.Name).Concat(GetArgumentChoices(command));
            script.Append($"        {ShellQuoting.Quote(GetCommandKey(command))}) commands={ShellQuoting.Quote(string.Join(' ', words))}"
                + $" options={ShellQuoting.Quote(string.Join(' ', command.Options.Select(o => o.Name)))} ;;\n");
        }

        // With "-o default", bash completes file names if nothing else matches.
        script.Append($$"""
                esac
                if [[ -n $option ]]; then
            {{GenerateChoiceLookup(commands)}}
                elif [[ $current == -* ]]; then
                    choices=$options
                elif [[ -z $operand ]]; then
                    choices=$commands
                fi
                COMPREPLY=($(compgen -W "$choices" -- "$current"))
            }
            complete -o default -F {{function}} {{string.Join(' ', names)}}

            """);
        return script.ToString();
    }

    private static string GenerateZsh(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var function = GetFunctionName(names);
        var script = new StringBuilder();

        // "commands" and "options" are special parameters in zsh.
        script.Append($$"""
            #compdef {{string.Join(' ', names)}}
            {{function}}() {
                local at='' option='' operand='' word choices=''
                local -a verbs flags
                for word in "${(@)words[2,CURRENT-1]}"; do
            {{GenerateWordParser(commands, "_files; return")}}
                done
                if [[ $PREFIX == -*=* ]]; then
                    option=${PREFIX%%=*}
                    compset -P 1 '*='
                elif [[ $PREFIX == -* ]]; then
                    option=''
                fi
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Subcommands.Select(c => $"{c.Name}:{c.Description}").Concat(GetArgumentChoices(command));
            var options = command.Options.Select(o => $"{o.Name}:{o.Description}");
            script.Append($"        {ShellQuoting.Quote(GetCommandKey(command))})\n"
                + $"            verbs=({string.Join(' ', words.Select(ShellQuoting.Quote))})\n"
                + $"            flags=({string.Join(' ', options.Select(ShellQuoting.Quote))}) ;;\n");
        }

        script.Append($$"""
                esac
                if [[ -n $option ]]; then
            {{GenerateChoiceLookup(commands)}}
                    if [[ -n $choices ]]; then compadd -- ${=choices}; else _files; fi
                elif [[ $PREFIX == -* ]]; then
                    _describe option flags
                elif [[ -z $operand ]] && (( $#verbs )); then
                    _describe command verbs
                else
                    _files
                fi
            }
            # The script is either autoloaded from fpath or sourced.
            if [[ ${zsh_eval_context[-1]} == loadautofunc ]]; then
                {{function}} "$@"
            else
                compdef {{function}} {{string.Join(' ', names)}}
            fi

            """);
        return script.ToString();
    }

    private static string GenerateFish(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var function = GetFunctionName(names);
        var script = new StringBuilder();
        script.Append($$"""
            function {{function}}
                set -l at ''
                set -l previous ''
                for word in (commandline -opc)[2..-1]
                    if not contains -- "$previous" {{string.Join(' ', GetOptionsWithValues(commands))}}
                        and contains -- "$at $word" {{JoinCommandKeys(commands, " ")}}
                        set at "$at $word"
                    end
                    set previous $word
                end
                test "$at" = "$argv[1]"
            end

            """);
        foreach (var name in names)
        {
            foreach (var command in commands)
            {
                var completePrefix = $"complete -c {name} -n \"{function} {ShellQuoting.Quote(GetCommandKey(command))}\"";
                foreach (var subcommand in command.Subcommands)
                {
                    script.Append($"{completePrefix} -f -a {subcommand.Name} -d {QuoteForFish(subcommand.Description)}\n");
                }

                foreach (var choice in GetArgumentChoices(command))
                {
                    script.Append($"{completePrefix} -f -a {QuoteForFish(choice)}\n");
                }

                foreach (var option in command.Options)
                {
                    var kind = option.Name.StartsWith("--", StringComparison.Ordinal) ? "-l" : "-s";
                    var value = option.ValueName is null ? ""
                        : option.Choices.Length == 0 ? " -r"
                        : $" -x -a {QuoteForFish(option.Choices)}";
                    script.Append($"{completePrefix} {kind} {option.Name.TrimStart('-')}{value} -d {QuoteForFish(option.Description)}\n");
                }
            }
        }

        return script.ToString();
    }

    /// <summary>
    /// Returns the bash and zsh code that processes one typed word. It sets <c>at</c> to the command key, <c>option</c> to the option that
    /// expects a value, and <c>operand</c> once a positional argument has been typed.
    /// </summary>
    /// <param name="completeFiles">The code that completes file names and returns. It runs after <c>--</c>.</param>
    private static string GenerateWordParser(IReadOnlyList<CommandHelp> commands, string completeFiles) => $"""
                case "$word" in
                    --) {completeFiles} ;;
                    {string.Join(" | ", GetOptionsWithValues(commands))}) option=$word; continue ;;
                    -*) option=''; continue ;;
                esac
                if [[ -n $option ]]; then option=''; continue; fi
                case "$at $word" in
                    {JoinCommandKeys(commands, " | ")}) at="$at $word" ;;
                    *) operand=1 ;;
                esac
        """;

    /// <summary>Returns the bash and zsh code that sets <c>choices</c> to the values of the current option.</summary>
    private static string GenerateChoiceLookup(IReadOnlyList<CommandHelp> commands)
    {
        var branches =
            from command in commands
            from option in command.Options
            where option.Choices.Length > 0
            group ShellQuoting.Quote($"{GetCommandKey(command)} {option.Name}") by option.Choices into keys
            select $"            {string.Join(" | ", keys)}) choices={ShellQuoting.Quote(keys.Key)} ;;\n";
        return $"        case \"$at $option\" in\n{string.Concat(branches)}        esac";
    }

    private static string[] GetArgumentChoices(CommandHelp command) =>
        command.Arguments is [var first, ..] ? first.Choices.Split(' ', StringSplitOptions.RemoveEmptyEntries) : [];

    private static string GetFunctionName(IReadOnlyList<string> names) => "_" + names[^1].Replace('-', '_');

    /// <summary>
    /// Returns the key that identifies a command in the completion scripts. Each subcommand name in the key is preceded by a space.
    /// </summary>
    private static string GetCommandKey(CommandHelp command) => command.Path.Length == 0 ? "" : " " + command.Path;

    private static string JoinCommandKeys(IReadOnlyList<CommandHelp> commands, string separator) =>
        string.Join(separator, commands.Skip(1).Select(c => ShellQuoting.Quote(GetCommandKey(c))));

    private static IEnumerable<string> GetOptionsWithValues(IReadOnlyList<CommandHelp> commands) =>
        commands.SelectMany(c => c.Options).Where(o => o.ValueName is not null).Select(o => o.Name).Distinct();

    private static string QuoteForFish(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}
