import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs Apache Kafka's tools in this JVM and ours as processes, with the same arguments on the same cluster, and compares standard output,
 * exit code and standard error. Of standard error the whole text, or its first line where the reference shows a stack trace. Where a server
 * cannot be used ours may say why. There, and after a printed error, ours may exit with 1 where the reference exits with 0.
 *
 *   Compare FOLDER [PART]     FOLDER/*.txt: cases; PART: only commands that contain it. SHOW=1 prints what both printed, and how long they took.
 *
 * A case file has a command a line:
 *
 *   kafka-topics --list       compared; words in '…' may have spaces
 *   &lt; LINE                    a line of its standard input
 *   ~ PATTERN =&gt; TEXT         what the pattern finds is replaced, in both outputs, before they are compared
 *   ~~ PATTERN =&gt; TEXT        the same for all commands that follow in the file
 *   % unsorted                the lines may come in any order
 *   %% together               the commands that follow change nothing that another one sees: many run at a time
 *   %% in order               … until here, or to the end of the file
 *   ! kafka-topics …          set-up: run once with Apache's tool, and no more
 *   @ FILE TEXT               writes {tmp}/FILE; \n divides lines
 *   & NAME GROUP TOPIC …      a consumer NAME in this JVM joins a group (more words: KEY=VALUE of its configuration); & NAME alone: it leaves
 *   = NAME GROUP TOPIC        a member NAME joins a streams group whose topology reads TOPIC; = NAME alone: it leaves
 *   $ begin ID TOPIC …        a producer with this transactional id begins a transaction and writes to the first partition of each topic
 *   $ commit|abort ID         it ends
 *   $ await-commits           waits until no transaction is in PrepareCommit
 *   $ hang PRODUCER TOPIC PARTITION MINUTES   a record of a transaction that nobody ends, as old as this; the broker must not verify any
 *   # …                       a comment
 *
 * {b}: the broker, {c}: its controller's listener, {n}: a name of its own for each file; {s}: a letter of its own for each side, for what only one of
 * them can create; {tmp}: a folder, {dir}: the broker's data. A star in the last part of a path stands for the files that fit, with commas.
 *
 * With a cluster one command follows the other, because each sees what those before it did, if the file does not say otherwise. Without one they
 * have nothing to do with each other and mostly wait for a broker that is not there: then many run at a time.
 */
public final class Compare {
    private record Result(int exit, String out, String err) {}

    /** A command line, all that belongs to it, and what it is compared with. */
    private record Case(Path file, String line, String input, List<String[]> masks, boolean unsorted, Map<String, String> variables) {}

    /** Where nobody listens. */
    private static final Pattern NOBODY = Pattern.compile("localhost:1\\b");
    /** Lines that say why a server cannot be used. */
    private static final Pattern REASON = Pattern.compile("^(Caused by: |WARN .*; trying again$)");
    /** Errors after which Kafka's tools exit with 0. Ours exit with 1 if they have changed nothing. */
    private static final Pattern ERROR = Pattern.compile("^Error: |\\s(Error|error): |^ERROR |^Skip getting offsets|^org\\.apache\\.kafka\\.\\S+Exception", Pattern.MULTILINE);
    private static final Pattern WORD = Pattern.compile("(?:'([^']*)'|([^\\s']+))+");
    private static final String BINARY = System.getenv("HEADWATER_BINARY");
    /** Commands that wait for nothing at the same time. More do not help: what takes time are a few that wait for half a minute. */
    private static final int WAITING = 24;
    /** The same with a cluster, which has work to do. */
    private static final int READING = 6;
    private static final Map<String, String> VARIABLES = new TreeMap<>();
    private static final Map<String, String> DIFFERENCES = new TreeMap<>();
    private static final Set<String> MET = new ConcurrentSkipListSet<>();
    private static final AtomicInteger COMPARED = new AtomicInteger();
    private static final AtomicInteger FAILED = new AtomicInteger();
    /** Whether all was compared: otherwise threads that nobody waits for would keep the JVM. */
    private static volatile boolean complete;
    private static final AtomicInteger RUNS = new AtomicInteger();

    /** Tools that print while the JVM ends, which this one must not do. */
    private static final List<String> PROCESSES = List.of("kafka-verifiable-consumer", "kafka-verifiable-producer");

    private Compare() {}

    public static void main(String[] arguments) {
        try {
            compare(arguments);
        } catch (Throwable thrown) {
            thrown.printStackTrace();
        }
        System.out.flush();
        Runtime.getRuntime().halt(complete && FAILED.get() == 0 ? 0 : 1);
    }

    private static void compare(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        String part = arguments.length > 1 ? arguments[1] : "";
        boolean alone = System.getenv("BOOTSTRAP") == null;
        VARIABLES.put("{b}", System.getenv().getOrDefault("BOOTSTRAP", "127.0.0.1:1"));
        VARIABLES.put("{c}", System.getenv().getOrDefault("CONTROLLER", "127.0.0.1:1"));
        VARIABLES.put("{tmp}", Files.createTempDirectory("compare").toString());
        VARIABLES.put("{dir}", System.getenv().getOrDefault("BROKER_DIR", "/nowhere") + "/data");
        for (String line : Files.readAllLines(folder.resolve("../differences.txt"))) {
            if (line.isBlank() || line.startsWith("#")) continue;
            int at = line.indexOf(" | ");
            DIFFERENCES.put(line.substring(0, at).trim(), line.substring(at + 3));
        }
        List<Path> files;
        try (var all = Files.list(folder)) {
            files = all.filter(each -> each.toString().endsWith(".txt")).sorted().toList();
        }
        ExecutorService workers = Executors.newFixedThreadPool(alone ? WAITING : READING);
        List<CompletableFuture<String>> reports = new ArrayList<>();
        for (Path file : files) file(file, part, workers, alone, reports);
        // In the order of the files, however they ended.
        if (alone) show(reports, 0);
        // Both case directories share differences.txt.
        StringBuilder cases = new StringBuilder();
        for (Path file : files) cases.append(Files.readString(file));
        for (String each : DIFFERENCES.keySet()) {
            if (part.isEmpty() && cases.indexOf(each) >= 0 && !MET.contains(each)) System.out.println("note: nothing differs any more in: " + each);
        }
        System.out.println(MET.size() + " command lines differ for a reason");
        System.out.println(COMPARED.get() - FAILED.get() + " passed, " + FAILED.get() + " failed");
        complete = true;
    }

    /**
     * A file's own name, the same in every run, whose groups fall into different buckets of a HashMap. Within one bucket, the order in which the reference prints groups
     * depends on the identity hash of an enum (CoordinatorKey), which no other program can reproduce.
     */
    private static String nameFor(Path file) {
        List<String> suffixes = List.of("", "-j", "-other");
        for (int number = file.getFileName().toString().hashCode(); ; number++) {
            String name = "n" + Integer.toString(number & 0xffffff | 0x800000, 36);
            var buckets = suffixes.stream().map(suffix -> (name + suffix).hashCode()).map(hash -> (hash ^ hash >>> 16) & 15);
            if (buckets.distinct().count() == suffixes.size()) return name;
        }
    }

    private static void file(Path file, String part, ExecutorService workers, boolean alone, List<CompletableFuture<String>> reports) throws Exception {
        Map<String, String> variables = new TreeMap<>(VARIABLES);
        variables.put("{n}", nameFor(file));
        if (alone) variables.put("{tmp}", Files.createDirectory(Path.of(VARIABLES.get("{tmp}"), file.getFileName().toString())).toString());
        Members members = new Members(variables.get("{b}"));
        StreamsMembers streamsMembers = new StreamsMembers(variables.get("{b}"));
        Transactions transactions = new Transactions(variables.get("{b}"));
        List<String> lines = Files.readAllLines(file);
        List<String[]> always = new ArrayList<>();
        boolean together = alone;
        int shown = reports.size();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isBlank() || line.startsWith("#")) continue;
            if (line.startsWith("@ ")) {
                String[] parts = line.substring(2).split(" ", 2);
                Path target = Path.of(variables.get("{tmp}"), parts[0]);
                if (alone && Files.exists(target)) throw new IllegalArgumentException(file + ": written twice: " + target);
                Files.createDirectories(target.getParent());
                Files.writeString(target, filled(parts.length > 1 ? parts[1] : "", "j", variables).replace("\\n", "\n") + "\n");
                continue;
            }
            if (line.startsWith("~~ ")) {
                always.add(line.substring(3).split(" => ?", 2));
                continue;
            }
            if (line.startsWith("%% ")) {
                together = alone || line.equals("%% together");
                continue;
            }
            // What changes something waits for those that only look.
            if (!alone && (!together || !line.startsWith("kafka-"))) shown = show(reports, shown);
            if (line.startsWith("& ") || line.startsWith("= ") || line.startsWith("$ ")) {
                if (lines.stream().noneMatch(each -> each.startsWith("kafka-") && each.contains(part))) continue;
                String change = filled(line.substring(2), "j", variables);
                if (line.startsWith("& ")) members.change(change);
                else if (line.startsWith("= ")) streamsMembers.change(change);
                else transactions.change(change);
                continue;
            }
            StringBuilder input = new StringBuilder();
            List<String[]> masks = new ArrayList<>(always);
            boolean unsorted = false;
            while (i + 1 < lines.size() && lines.get(i + 1).matches("[<~%] .*|#.*")) {
                String more = lines.get(++i);
                if (more.startsWith("< ")) input.append(more.substring(2)).append('\n');
                if (more.startsWith("~ ")) masks.add(more.substring(2).replace("{n}", variables.get("{n}")).split(" => ?", 2));
                if (more.equals("% unsorted")) unsorted = true;
            }
            Case one = new Case(file, line, input.toString(), masks, unsorted, variables);
            if (line.startsWith("! ")) {
                Result setup = java(line.substring(2), one);
                if (setup.exit != 0) System.out.println(file.getFileName() + ": set-up failed: " + line + "\n" + setup.out + setup.err);
            } else if (line.contains(part)) {
                boolean beside = together;
                reports.add(CompletableFuture.supplyAsync(() -> compare(one, beside), workers));
                if (!together) shown = show(reports, shown);
            }
        }
        if (!alone) show(reports, shown);
        members.close();
        streamsMembers.close();
        transactions.close();
    }

    /** Waits for the reports from `first` on and prints them; how many there are. */
    private static int show(List<CompletableFuture<String>> reports, int first) throws Exception {
        for (int i = first; i < reports.size(); i++) System.out.print(reports.get(i).get());
        return reports.size();
    }

    /** Compares one command, with both tools at the same time or one after the other; what there is to say of it. */
    private static String compare(Case one, boolean together) {
        try {
            return compared(one, together);
        } catch (Exception thrown) {
            FAILED.incrementAndGet();
            return "FAIL " + one.file.getFileName() + ": " + one.line + "\n" + thrown + "\n";
        }
    }

    private static String compared(Case one, boolean together) throws Exception {
        COMPARED.incrementAndGet();
        long begin = System.nanoTime();
        CompletableFuture<Result> beside = together ? CompletableFuture.supplyAsync(() -> ours(one), Executors.newSingleThreadExecutor(Compare::daemon)) : null;
        Result java = masked(one, java(one.line, one), "j");
        Result unmasked = together ? beside.get() : ours(one);
        Result ours = masked(one, unmasked, "h");
        String javaErr = java.err;
        String oursErr = withoutReasons(ours.err, java.err);
        if (javaErr.contains("\n\tat ") || javaErr.contains("(Commit:")) {
            javaErr = first(javaErr);
            oursErr = first(oursErr);
        }
        // Some of Kafka's tools end with 0 although no broker responded, or after an error.
        boolean failed = NOBODY.matcher(one.line).find() || ERROR.matcher(java.out + "\n" + unmasked.err).find();
        boolean exitsAlike = java.exit == ours.exit || (java.exit == 0 && ours.exit == 1 && failed);
        StringBuilder report = new StringBuilder();
        if (System.getenv("SHOW") != null) {
            report.append("== " + one.line + " (" + (System.nanoTime() - begin) / 1_000_000 + " ms)\n" + java + "\n" + ours + "\n");
        }
        if (exitsAlike && java.out.equals(ours.out) && javaErr.equals(oursErr)) return report.toString();
        for (var each : DIFFERENCES.entrySet()) {
            if (one.line.contains(each.getKey())) {
                MET.add(each.getKey());
                return report.toString();
            }
        }
        FAILED.incrementAndGet();
        report.append("FAIL " + one.file.getFileName() + ": " + one.line + "\n");
        if (!exitsAlike) report.append("exit: Apache " + java.exit + ", ours " + ours.exit + "\n");
        show(report, "out", java.out, ours.out);
        show(report, "err", javaErr, oursErr);
        return report.toString();
    }

    /** Without the lines that say why a server cannot be used, where Kafka's tool keeps that to itself. */
    private static String withoutReasons(String ours, String java) {
        return ours.lines().filter(line -> java.contains(line) || !REASON.matcher(line).find()).map(line -> line + "\n").collect(Collectors.joining());
    }

    private static Thread daemon(Runnable work) {
        Thread thread = new Thread(work);
        thread.setDaemon(true);
        return thread;
    }

    /** The lines in which two texts differ. */
    private static void show(StringBuilder report, String name, String java, String ours) {
        if (java.equals(ours)) return;
        List<String> a = Arrays.asList(java.split("\n", -1));
        List<String> b = Arrays.asList(ours.split("\n", -1));
        int shown = 0;
        for (int i = 0; i < Math.max(a.size(), b.size()) && shown < 8; i++) {
            String left = i < a.size() ? a.get(i) : "(nothing)";
            String right = i < b.size() ? b.get(i) : "(nothing)";
            if (left.equals(right)) continue;
            report.append(name + " " + (i + 1) + " Apache: " + left + "\n" + name + " " + (i + 1) + " ours:   " + right + "\n");
            shown++;
        }
    }

    private static Result masked(Case one, Result result, String side) {
        String out = result.out;
        String err = String.join("\n", result.err.lines().filter(each -> !each.startsWith("SLF4J:") && !each.matches("(ERROR|WARN|INFO) .*\\([\\w.$]+\\)")).toList());
        if (!err.isEmpty()) err += "\n";
        for (String[] mask : one.masks) {
            out = Pattern.compile(mask[0], Pattern.MULTILINE).matcher(out).replaceAll(mask[1]);
            err = Pattern.compile(mask[0], Pattern.MULTILINE).matcher(err).replaceAll(mask[1]);
        }
        var own = Pattern.compile("\\{n\\}[-.\\w]*\\{s\\}").matcher(one.line);
        while (own.find()) {
            out = out.replace(filled(own.group(), side, one.variables), own.group());
            err = err.replace(filled(own.group(), side, one.variables), own.group());
        }
        if (one.unsorted) out = String.join("\n", out.lines().sorted().toList());
        return new Result(result.exit, out, err);
    }

    private static String first(String text) {
        return text.lines().findFirst().orElse("");
    }

    private static String filled(String text, String side, Map<String, String> variables) {
        for (var each : variables.entrySet()) text = text.replace(each.getKey(), each.getValue());
        return text.replace("{s}", side);
    }

    private static List<String> words(String line, String side, Map<String, String> variables) throws Exception {
        List<String> words = new ArrayList<>();
        var matcher = WORD.matcher(line);
        while (matcher.find()) words.add(expanded(filled(matcher.group().replace("'", ""), side, variables)));
        return words;
    }

    /** The files that fit a path whose last part has a star, in order, with commas between them. */
    private static String expanded(String word) throws Exception {
        if (!word.startsWith("/") || !word.contains("*")) return word;
        List<String> found = new ArrayList<>();
        Path path = Path.of(word);
        try (var files = Files.newDirectoryStream(path.getParent(), path.getFileName().toString())) {
            for (Path each : files) found.add(each.toString());
        }
        found.sort(null);
        return String.join(",", found);
    }

    private static Result java(String line, Case one) throws Exception {
        List<String> words = words(line, "j", one.variables);
        if (PROCESSES.contains(words.get(0))) {
            List<String> command = new ArrayList<>(List.of(ProcessHandle.current().info().command().orElse("java"), "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
            command.add("-Dlog4j2.configurationFile=" + System.getProperty("log4j2.configurationFile"));
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), Tool.type(words.get(0))));
            command.addAll(words.subList(1, words.size()));
            return process(command, filled(one.input, "j", one.variables));
        }
        Tool.Result result = Tool.exact(words.get(0), words.subList(1, words.size()), filled(one.input, "j", one.variables));
        return new Result(result.exit(), result.out(), result.err());
    }

    private static Result ours(Case one) {
        try {
            List<String> words = words(one.line, "h", one.variables);
            words.add(0, BINARY);
            return process(words, filled(one.input, "h", one.variables));
        } catch (Exception thrown) {
            throw new IllegalStateException(one.line, thrown);
        }
    }

    private static Result process(List<String> words, String input) throws Exception {
        Path files = Path.of(VARIABLES.get("{tmp}"), "run-" + RUNS.incrementAndGet());
        Path in = Path.of(files + ".in");
        Files.writeString(in, input);
        File out = new File(files + ".out");
        File err = new File(files + ".err");
        Process process = new ProcessBuilder(words).redirectInput(in.toFile()).redirectOutput(out).redirectError(err).start();
        if (!process.waitFor(90, TimeUnit.SECONDS)) process.destroyForcibly().waitFor();
        return new Result(process.exitValue(), Files.readString(out.toPath(), StandardCharsets.UTF_8), Files.readString(err.toPath(), StandardCharsets.UTF_8));
    }
}
